using System.Security.Authentication;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Testbed.Clients.Mongo;

/// <summary>
/// Classifies errors by code. A write had no effect if the driver got no connection for it, or the server refused to
/// begin it. A write concern error proves nothing, whatever its code, because MongoDB does not undo the write (its
/// manual, "Write Concern"). Neither does an interruption by a step-down or a shutdown.
/// </summary>
internal static class MongoFaults
{
    public const int DuplicateKey = 11000;

    private const int Unauthorized = 13;
    private const int LockTimeout = 24;
    private const int TemporarilyUnavailable = 365;
    private const int RateLimitExceeded = 462;
    private const int NotWritablePrimary = 10107;
    private const int NotPrimaryNoSecondaryOk = 13435;
    private const int NotPrimaryOrSecondary = 13436;

    public static StoreFault NotPrimary { get; } =
        new("the node is not the primary", NothingDone: true) { IsStandby = true };

    public static StoreFault Of(Exception exception) => exception switch
    {
        StoreFaultException known => known.Fault,
        MongoCommandException error when error.Result?.GetValue("writeConcernError", null) is { } concern =>
            Unconfirmed(concern),
        MongoWriteConcernException error => Unconfirmed(error.Result),
        MongoAuthenticationException =>
            StoreFault.OfLogin(exception, "check the user, the password, and the database that defines the user (authSource)"),
        MongoCommandException { Code: Unauthorized } error => Denied(error),
        MongoCommandException { Code: NotWritablePrimary or NotPrimaryNoSecondaryOk or NotPrimaryOrSecondary } =>
            NotPrimary,
        MongoCommandException { Code: LockTimeout or TemporarilyUnavailable or RateLimitExceeded } error =>
            Of(error.Result).AsBusy(),
        MongoCommandException { Result: { } result } => Of(result),

        // The server enforces the timeout too. It may be slow, or a primary that has lost its majority.
        MongoExecutionTimeoutException => new("no answer before the deadline", IsTransient: false) { DoubtsNode = true },
        MongoConnectionPoolPausedException => new("no connection", NothingDone: true),
        _ when exception.GetBaseException() is AuthenticationException => StoreFault.OfLogin(exception),
        MongoConnectionException or IOException or TimeoutException or ObjectDisposedException => StoreFault.Broken,
        _ => new($"driver error {exception.GetType().Name}") { Words = exception.Message },
    };

    /// <summary>Classifies a failed command's response, or an entry of its <c>writeErrors</c>.</summary>
    public static StoreFault Of(BsonValue error) =>
        new($"MongoDB error {error.AsBsonDocument.GetValue("code", 0)}")
        {
            Words = error.AsBsonDocument.GetValue("errmsg", "").AsString,
        };

    /// <summary>Explains why the fact that a command asked for is unknown.</summary>
    public static Unknown UnknownAfter(MongoCommandException error) =>
        new(error.Code == Unauthorized ? Gap.Denied : Gap.NotReported, Of(error).Words ?? error.ErrorMessage);

    public static StoreFault Unconfirmed(BsonValue error)
    {
        var fault = Of(error);
        return fault with { Reason = $"the write concern was not satisfied ({fault.Reason})" };
    }

    private static StoreFault Denied(MongoCommandException error)
    {
        // The server goes on to quote the whole command.
        var words = error.ErrorMessage.Split(" to execute command {")[0];
        return new StoreFault($"MongoDB error {Unauthorized}", NothingDone: true, IsTransient: false)
        {
            Words = words,
            Mistake = $"denied access ({words}); log in as a user with the role readWrite on the database; "
                + StoreFault.PasswordAdvice,
        };
    }
}
