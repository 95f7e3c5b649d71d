using System.Data.Common;
using System.Security.Authentication;
using MySqlConnector;
using Testbed.Clients.Sql;

namespace Testbed.Clients.MySql;

/// <summary>
/// Classifies errors by number. A write had no effect if the server refused to begin it, or if InnoDB rolled it back
/// after a deadlock or a lock timeout (MySQL manual, "InnoDB Error Handling"). Galera reports a failed certification as
/// a deadlock. Any other error, such as 1180 during a commit, may come after the write was sent to other nodes.
/// </summary>
internal static class MySqlFaults
{
    public const int NoTable = 1146;

    private const int RecordChanged = 1020;
    private const int ReadOnlyTable = 1036;
    private const int TooManyConnections = 1040;
    private const int OutOfResources = 1041;
    private const int DatabaseDenied = 1044;
    private const int LoginDenied = 1045;
    private const int NotReady = 1047;
    private const int NoDatabase = 1049;
    private const int UnknownColumn = 1054;
    private const int BadSyntax = 1064;
    private const int HostDenied = 1130;
    private const int TableDenied = 1142;
    private const int UnknownVariable = 1193;
    private const int TooManyUserConnections = 1203;
    private const int LockTimeout = 1205;
    private const int Deadlock = 1213;
    private const int UserLimit = 1226;
    private const int PrivilegeMissing = 1227;
    private const int GlobalVariable = 1229;
    private const int WrongValue = 1231;
    private const int WrongType = 1232;
    private const int ReadOnly = 1290;
    private const int TooManyStatements = 1461;
    private const int TooManyTransactions = 1637;
    private const int OutOfRange = 1690;
    private const int PluginDenied = 1698;
    private const int ReadOnlyTransaction = 1792;
    private const int ReadOnlyMode = 1836;
    private const int ReadOnlyInnoDb = 1874;
    private const int MariaDbStatementTimeout = 1969;
    private const int StatementTimeout = 3024;
    private const int TlsRequired = 3159;

    public static StoreFault Of(Exception exception) => exception switch
    {
        MySqlException { InnerException: AuthenticationException cause } => StoreFault.OfLogin(cause),
        MySqlException error => Of(error),

        // The driver's message would advise the user to install a .NET package.
        NotSupportedException => StoreFault.OfLogin(new NotSupportedException("the account's authentication plugin, such as "
            + "ed25519, is not supported; use an account with mysql_native_password or caching_sha2_password")),
        _ => StoreFault.OfConnection(exception),
    };

    public static Gap GapOf(DbException error) => (error as MySqlException)?.Number switch
    {
        NotReady => Gap.Starting,
        TableDenied or PrivilegeMissing => Gap.Denied,
        NoTable or BadSyntax or UnknownColumn => Gap.NotReported,
        _ => Unknown.Of(Of(error)).Gap,
    };

    public static string? WhyAborted(DbException error) => (error as MySqlException)?.Number switch
    {
        Deadlock => "aborted: deadlock or certification failure",
        RecordChanged => "aborted: a record changed after it was read",
        _ => null,
    };

    private static StoreFault Of(MySqlException error)
    {
        var refused = new StoreFault($"MySQL error {error.Number}", NothingDone: true) { Words = error.Message };
        StoreFault Mistake(string advice) =>
            refused with { IsTransient = false, Mistake = $"returned {refused.Reason}: {error.Message}; {advice}" };

        return error.Number switch
        {
            LoginDenied => Mistake("check the user and the options for TLS; " + StoreFault.PasswordAdvice),
            DatabaseDenied or NoDatabase or HostDenied or TableDenied or PluginDenied or TlsRequired =>
                Mistake("check the user, the password, the database and the options for TLS"),
            UnknownVariable or GlobalVariable or WrongValue or WrongType => Mistake("check the client setting 'session'"),
            TooManyStatements => Mistake("set the client setting 'prepare' to 'false'") with { IsFatal = true },
            TooManyConnections or TooManyUserConnections or UserLimit =>
                StoreFault.OfFullServer(refused.Reason, error.Message),
            Deadlock or RecordChanged => refused with { DoubtsNode = false },
            ReadOnly or ReadOnlyTransaction or ReadOnlyTable or ReadOnlyMode or ReadOnlyInnoDb =>
                refused with { IsStandby = true },

            // Our statements raise this error on purpose; see MySqlDialect.Writable.
            OutOfRange => SqlClient.Standby,
            NoTable or NotReady => refused,
            LockTimeout => refused.AsBusy(),
            OutOfResources or TooManyTransactions or MariaDbStatementTimeout or StatementTimeout =>
                refused.AsBusy() with { NothingDone = false },
            (int)MySqlErrorCode.UnableToConnectToHost =>
                new("no connection") { Words = error.Message, IsUnreachable = true },

            // Errors that the driver raises itself have no SQLSTATE.
            _ => error.SqlState is null ? StoreFault.OfConnection(error) : refused with { NothingDone = false },
        };
    }
}
