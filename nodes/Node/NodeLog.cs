namespace Testbed.Node;

/// <summary>The node's log messages. There is one line per state change, and user data is never logged.</summary>
internal static partial class NodeLog
{
    [LoggerMessage(EventId = 1, Level = LogLevel.Information,
        Message = "{Node} {Strategy} serves on {Address}, {Records} records recovered")]
    public static partial void Serves(this ILogger log, string node, string strategy, string address,
        long records);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning,
        Message = "listening on {Address} without authentication: everybody who "
            + "reaches it can read and write")]
    public static partial void NoAuthentication(this ILogger log, string address);

    [LoggerMessage(EventId = 3, Level = LogLevel.Information, Message = "link to {Peer} is up")]
    public static partial void PeerUp(this ILogger log, string peer);

    [LoggerMessage(EventId = 4, Level = LogLevel.Information, Message = "link to {Peer} is down: {Reason}")]
    public static partial void PeerDown(this ILogger log, string peer, string reason);

    [LoggerMessage(EventId = 6, Level = LogLevel.Warning,
        Message = "{Damage}; the log was put aside in {Directory}, the node starts with an empty one")]
    public static partial void PutAside(this ILogger log, string damage, string directory);

    [LoggerMessage(EventId = 20, Level = LogLevel.Warning,
        Message = "log file {File} was cut at byte {Offset}: a torn write followed record {Record}")]
    public static partial void CutTornTail(this ILogger log, string file, long offset, ulong record);

    [LoggerMessage(EventId = 7, Level = LogLevel.Warning, Message = "{Peer} refuses this node: {Reason}")]
    public static partial void PeerRefuses(this ILogger log, string peer, string reason);

    [LoggerMessage(EventId = 8, Level = LogLevel.Information,
        Message = "the data directory did not say whose it is; from now on it is that of {Identity}")]
    public static partial void Adopted(this ILogger log, string identity);

    [LoggerMessage(EventId = 9, Level = LogLevel.Error,
        Message = "LOST: more nodes than are tolerated have lost their memory; nothing is served")]
    public static partial void Lost(this ILogger log);

    [LoggerMessage(EventId = 10, Level = LogLevel.Information,
        Message = "no longer LOST: enough nodes that remember are back, or the cluster was begun anew")]
    public static partial void FoundAgain(this ILogger log);

    [LoggerMessage(EventId = 11, Level = LogLevel.Warning,
        Message = "for tests only (--allow-faults): everybody who reaches this node can slow its disk, "
            + "change its clocks and take its power")]
    public static partial void AllowsFaults(this ILogger log);

    [LoggerMessage(EventId = 12, Level = LogLevel.Information, Message = "term {Term}, led by {Leader}")]
    public static partial void NewReign(this ILogger log, ulong term, string leader);

    [LoggerMessage(EventId = 5, Level = LogLevel.Information, Message = "stops: {Reason}")]
    public static partial void Stops(this ILogger log, string reason);
}
