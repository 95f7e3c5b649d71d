using System.Net.Sockets;
using System.Security.Authentication;

namespace Testbed.Clients;

/// <summary>The classification of a request's error.</summary>
/// <param name="Reason">The error's code or a short fixed message, used to group failures in reports.</param>
/// <param name="NothingDone">True if the error proves that a write did not and will not take effect.</param>
/// <param name="IsTransient">True if the error is transient, so a retry on this or another node may succeed.</param>
internal sealed record StoreFault(string Reason, bool NothingDone = false, bool IsTransient = true)
{
    /// <summary>Ends the message of every error that a missing password can cause.</summary>
    public const string PasswordAdvice = "put the password into an environment variable, and write "
        + "USER:{env:NAME}@HOST in the URL or add --client-setting password={env:NAME}";

    public static StoreFault Broken { get; } = new("the connection broke");

    /// <inheritdoc cref="ClientAnswer.Words"/>
    public string? Words { get; init; }

    /// <summary>True if the client should look for another node. False if the node worked correctly.</summary>
    public bool DoubtsNode { get; init; } = IsTransient;

    /// <summary>True if the node is healthy, but its role does not allow the request.</summary>
    public bool IsStandby { get; init; }

    /// <summary>True if the node is no standby, but a setting forbids writes.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// True if the server is overloaded. A workload's request is then not resent, which would multiply the load.
    /// </summary>
    public bool IsBusy { get; private init; }

    /// <summary>True if no connection to the server came about.</summary>
    public bool IsUnreachable { get; init; }

    /// <summary>True if the server refused a new connection because it has too many.</summary>
    public bool IsFull { get; private init; }

    /// <summary>A one-line message for the user if the client's settings caused the error. Otherwise null.</summary>
    public string? Mistake { get; init; }

    /// <summary>True if the mistake could cause wrong answers, so that the client must stop.</summary>
    public bool IsFatal { get; init; }

    /// <summary>Classifies an error that the client's credentials or TLS settings caused.</summary>
    /// <param name="advice">The remedy, unless the server's certificate caused the error.</param>
    public static StoreFault OfLogin(Exception error, string advice = "check the client settings") => new("login failed")
    {
        Words = error.GetBaseException().Message,
        Mistake = $"cannot be used: {error.GetBaseException().Message.TrimEnd('.')}; "
            + (error.GetBaseException() is AuthenticationException
                ? "check that the host name is the one in its certificate, and give its authority with --client-setting tls_ca=FILE"
                : advice),
    };

    /// <summary>Classifies a driver's error that came with no response from the server.</summary>
    public static StoreFault OfConnection(Exception error)
    {
        var cause = error.GetBaseException();
        var isRefused = cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        return new StoreFault(isRefused ? "no connection" : Broken.Reason) { Words = cause.Message };
    }

    /// <summary>Returns this error as that of a server which works, but is overloaded.</summary>
    public StoreFault AsBusy() => this with { IsBusy = true, DoubtsNode = false };

    /// <summary>Classifies a refusal by a server that is at its limit of connections.</summary>
    public static StoreFault OfFullServer(string reason, string words) =>
        new(reason, NothingDone: true) { Words = words, DoubtsNode = false, IsFull = true };
}

/// <summary>Carries an error that the client has already classified.</summary>
internal sealed class StoreFaultException(StoreFault fault) : Exception(fault.Words ?? fault.Reason)
{
    public StoreFault Fault => fault;
}
