using System.Data.Common;
using System.Security.Authentication;
using Npgsql;

namespace Testbed.Clients.Postgres;

/// <summary>
/// Classifies PostgreSQL errors. Each request is its own transaction, which the server rolls back on error (PostgreSQL
/// manual, "Frontend/Backend Protocol", "Extended Query"). Only errors raised before the commit ("PostgreSQL Error
/// Codes") prove that a write had no effect. A closed session proves nothing: if it was waiting for a standby, it has
/// already committed (SyncRepWaitForLSN in syncrep.c).
/// </summary>
internal static class PostgresFaults
{
    public static StoreFault Of(Exception exception) => exception switch
    {
        PostgresException error => Of(error),

        // Login errors raised by the library itself: a missing password, no TLS support, or a bad certificate.
        NpgsqlException { InnerException: null } =>
            StoreFault.OfLogin(exception, "if a password is missing, set PGPASSWORD, or " + StoreFault.PasswordAdvice),
        NpgsqlException { InnerException: AuthenticationException or UnauthorizedAccessException } =>
            StoreFault.OfLogin(exception),
        _ => StoreFault.OfConnection(exception),
    };

    public static Gap GapOf(DbException error) => error switch
    {
        PostgresException { SqlState: PostgresErrorCodes.CannotConnectNow } => Gap.Starting,
        PostgresException { InvariantSeverity: "ERROR", SqlState: PostgresErrorCodes.InsufficientPrivilege } =>
            Gap.Denied,
        PostgresException { InvariantSeverity: "ERROR" } => Gap.NotReported,
        _ => Unknown.Of(Of(error)).Gap,
    };

    /// <summary>Returns the reason for an abort, or null if the error is not a transaction conflict.</summary>
    public static string? WhyAborted(PostgresException error) => (error.InvariantSeverity, error.SqlState) switch
    {
        ("ERROR", PostgresErrorCodes.SerializationFailure) => "aborted: serialization failure",
        ("ERROR", PostgresErrorCodes.DeadlockDetected) => "aborted: deadlock",
        _ => null,
    };

    private static StoreFault Of(PostgresException error)
    {
        var fault = new StoreFault("SQLSTATE " + error.SqlState, IsTransient: error.IsTransient) { Words = error.MessageText };
        var refused = new StoreFault(fault.Reason, NothingDone: true) { Words = fault.Words };
        var returned = $"returned {fault.Reason}: {fault.Words}; ";
        var login = returned + "check the user, the password, the database and the options for TLS";
        return (error.InvariantSeverity, error.SqlState) switch
        {
            // A standby returns the second code when asked to begin a serializable transaction.
            ("ERROR", PostgresErrorCodes.ReadOnlySqlTransaction or PostgresErrorCodes.FeatureNotSupported) =>
                refused with { IsStandby = true },
            ("ERROR", PostgresErrorCodes.UndefinedTable) => refused,
            _ when WhyAborted(error) is not null => refused with { DoubtsNode = false },
            ("ERROR", PostgresErrorCodes.InsufficientResources or PostgresErrorCodes.OutOfMemory
                or PostgresErrorCodes.ConfigurationLimitExceeded or PostgresErrorCodes.LockNotAvailable) =>
                fault.AsBusy(),
            ("ERROR", PostgresErrorCodes.ProgramLimitExceeded) => fault with { NothingDone = true },
            ("ERROR", PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName) => fault with
            {
                NothingDone = true, Mistake = returned + "check the user's privileges and the client setting 'schema'",
            },
            (_, PostgresErrorCodes.DuplicatePreparedStatement or PostgresErrorCodes.InvalidSqlStatementName) =>
                refused with
                {
                    IsFatal = true, Mistake = returned + "behind a pooler, set the client setting 'prepare' to 'false'",
                },
            (_, PostgresErrorCodes.TooManyConnections) => StoreFault.OfFullServer(fault.Reason, error.MessageText),

            // PgBouncer uses this code for all its errors, whether of the login or of its own connection to the server.
            ("FATAL" or "" or null, PostgresErrorCodes.ProtocolViolation) =>
                refused with { NothingDone = false, Mistake = login },
            (_, PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.InvalidCatalogName
                or PostgresErrorCodes.InvalidAuthorizationSpecification or PostgresErrorCodes.InsufficientPrivilege) =>
                fault with { Mistake = login },
            _ => fault,
        };
    }
}
