using System.Security.Authentication;
using Npgsql;

namespace Testbed.Clients.Postgres;

/// <summary>
/// Each request is a transaction of its own, which the server rolls back after an error (the
/// manual, "Frontend/Backend Protocol", "Extended Query"). Only codes of "PostgreSQL Error Codes" that arise before
/// the commit count as proof. A closed session proves nothing: one that is ended while it waits for a standby
/// has committed (SyncRepWaitForLSN in syncrep.c).
/// </summary>
internal static class PostgresFaults
{
    public static StoreFault Standby { get; } = new("the node is a standby", NothingDone: true);

    public static StoreFault Of(Exception exception) => exception switch
    {
        PostgresException error => Of(error) with
        {
            Mistake = error.SqlState is PostgresErrorCodes.InvalidPassword or PostgresErrorCodes.InvalidCatalogName
                or PostgresErrorCodes.InvalidAuthorizationSpecification or PostgresErrorCodes.InsufficientPrivilege
                ? $"says: {error.MessageText}; check user, password and database in client.settings" : null,
        },

        // What the library itself refuses while it logs in: no password, no TLS, a certificate.
        NpgsqlException { InnerException: null or AuthenticationException } => new("no login")
        {
            Mistake = $"cannot be used: {exception.GetBaseException().Message.TrimEnd('.')}; check client.settings",
        },
        _ => new("the connection broke"),
    };

    /// <summary>Null: the error is no conflict between transactions.</summary>
    public static string? WhyAborted(PostgresException error) => (error.InvariantSeverity, error.SqlState) switch
    {
        ("ERROR", PostgresErrorCodes.SerializationFailure) => "aborted: serialization failure",
        ("ERROR", PostgresErrorCodes.DeadlockDetected) => "aborted: deadlock",
        _ => null,
    };

    private static StoreFault Of(PostgresException error) => (error.InvariantSeverity, error.SqlState) switch
    {
        ("ERROR", PostgresErrorCodes.ReadOnlySqlTransaction) => Standby,

        // How a standby refuses to begin a transaction that may write.
        ("ERROR", PostgresErrorCodes.FeatureNotSupported) => Standby with { Reason = "SQLSTATE " + error.SqlState },
        ("ERROR", PostgresErrorCodes.UndefinedTable) => new("the table is missing", NothingDone: true),
        _ when WhyAborted(error) is not null =>
            new("rolled back for a conflict", NothingDone: true) { DoubtsNode = false },
        ("ERROR", PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.ProgramLimitExceeded) =>
            new("SQLSTATE " + error.SqlState, NothingDone: true, IsPassing: false),
        _ => new("SQLSTATE " + error.SqlState, IsPassing: error.IsTransient),
    };
}
