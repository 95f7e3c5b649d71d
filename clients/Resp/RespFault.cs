using StackExchange.Redis;

namespace Testbed.Clients.Resp;

/// <summary>What an error of Redis, or of the way to it, says about a command.</summary>
/// <param name="Reason">A constant phrase for people.</param>
/// <param name="NothingDone">The command had and will have no effect: a write, too, may be sent again.</param>
/// <param name="IsPassing">The same command may succeed later or elsewhere.</param>
internal readonly record struct RespFault(string Reason, bool NothingDone, bool IsPassing)
{
    /// <summary>
    /// Replies with which a server refuses a command before it runs it, by their first word; the library's
    /// own documentation calls them "known not applied" (docs/Failover.md of StackExchange.Redis). True:
    /// the state that they complain of passes. Every other reply proves nothing.
    /// </summary>
    private static readonly Dictionary<string, bool> Refusals = new(StringComparer.Ordinal)
    {
        ["READONLY"] = true,
        ["LOADING"] = true,
        ["MASTERDOWN"] = true,
        ["CLUSTERDOWN"] = true,
        ["TRYAGAIN"] = true,
        ["MOVED"] = true,
        ["ASK"] = true,
        ["MISCONF"] = true,
        ["NOREPLICAS"] = true,
        ["BUSY"] = true,

        // Looked at before the command, too (processCommand in server.c), but nobody changes them meanwhile.
        ["OOM"] = false,
        ["NOAUTH"] = false,
        ["NOPERM"] = false,
    };

    /// <summary>The server does not let this user do it.</summary>
    public bool IsDenied { get; private init; }

    /// <summary>
    /// Reads an exception of the library; null for one that is none of its own. It says of each command
    /// whether it had been written to the connection.
    /// </summary>
    public static RespFault? Of(Exception fault) => fault switch
    {
        RedisServerException refused => Of(refused.Message),
        RedisCommandException => new RespFault("no connection to a primary", true, true),

        // The library names this failure, too, when the connection goes between writing and flushing.
        RedisConnectionException { CommandStatus: CommandStatus.Sent } =>
            new RespFault("the connection broke", false, true),
        RedisConnectionException { FailureType: ConnectionFailureType.UnableToResolvePhysicalConnection } =>
            new RespFault("no connection", true, true),
        RedisConnectionException lost => Of(lost.CommandStatus, "the connection broke"),
        RedisTimeoutException late => Of(late.Commandstatus, "no answer before the deadline"),
        RedisException or ObjectDisposedException => new RespFault("the client library failed", false, true),
        _ => null,
    };

    private static RespFault Of(CommandStatus status, string otherwise) =>
        status is CommandStatus.WaitingToBeSent or CommandStatus.WaitingInBacklog
            ? new RespFault("no connection", true, true)
            : new RespFault(otherwise, false, true);

    private static RespFault Of(string reply)
    {
        var word = reply.Split(' ', 2)[0];
        return Refusals.TryGetValue(word, out var passes)
            ? new RespFault(word, true, passes) { IsDenied = word is "NOAUTH" or "NOPERM" }
            : new RespFault("error of the server: " + word, false, false);
    }
}
