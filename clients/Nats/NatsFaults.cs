using System.Security.Authentication;
using NATS.Client.Core;

namespace Testbed.Clients.Nats;

/// <summary>
/// Classifies JetStream errors by code (errors.json in nats-server). Only errors raised before the message is stored
/// prove that a write had no effect (processJetStreamMsg in stream.go). After an out-of-space or no-leader error, the
/// outcome is unknown, because one replica may report the error while the others store the message. On older servers,
/// this can also happen with error 10071, "wrong last sequence" (nats-server#6194).
/// </summary>
internal static class NatsFaults
{
    public const int NoMessage = 10037;
    public const int NoStream = 10059;
    public const int NotEnabledForAccount = 10039;
    public const int NotEnabled = 10076;

    private const int TooLarge = 10054;
    private const int WrongLastSequence = 10071;
    private const int WrongLastSequenceInFlight = 10164;

    /// <summary>The server had no subscriber for the message (processInboundClientMsg in client.go).</summary>
    public static StoreFault NoResponders { get; } = new("no responders", NothingDone: true);

    public static StoreFault Of(int code) => code switch
    {
        WrongLastSequence or WrongLastSequenceInFlight =>
            new("the key was modified concurrently", NothingDone: true) { DoubtsNode = false },
        TooLarge => new("value too large for the server", NothingDone: true, IsTransient: false),
        _ => new($"JetStream error {code}"),
    };

    public static StoreFault Of(Exception exception) => exception switch
    {
        // The library checks the server's size limit before sending.
        NatsPayloadTooLargeException => Of(TooLarge),
        NatsException { InnerException: NatsServerException { IsAuthError: true } } =>
            new("login failed") { Mistake = "rejected the login; check the user, and " + StoreFault.PasswordAdvice },

        // The library reports a TLS mismatch as a plain NatsException.
        NatsException { InnerException: { } cause }
            when cause is AuthenticationException || cause.GetType() == typeof(NatsException) =>
            StoreFault.OfLogin(cause),

        // It drops the socket's error if it cannot connect (InitialConnectAsync in NatsConnection.cs).
        NatsException { InnerException: null } => StoreFault.OfConnection(exception) with { IsUnreachable = true },
        _ => StoreFault.OfConnection(exception),
    };
}
