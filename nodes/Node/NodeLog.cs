namespace Testbed.Node;

/// <summary>The node's log messages. There is one line per state change, and user data is never logged.</summary>
internal static partial class NodeLog
{
    [LoggerMessage(EventId = 1, Level = LogLevel.Information,
        Message = "{Node} {Strategy} serves on {Address}, {Records} records recovered")]
    public static partial void Serves(this ILogger log, string node, string strategy, string address,
        long records);

    [LoggerMessage(EventId = 21, Level = LogLevel.Information,
        Message = "this node has no data: it joins its peers' cluster, or creates one once all initial members run")]
    public static partial void StartsEmpty(this ILogger log);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning,
        Message = "listening on {Address} without authentication: anyone who "
            + "can connect can read and write")]
    public static partial void NoAuthentication(this ILogger log, string address);

    [LoggerMessage(EventId = 3, Level = LogLevel.Information, Message = "link to {Peer} is up")]
    public static partial void PeerUp(this ILogger log, string peer);

    [LoggerMessage(EventId = 4, Level = LogLevel.Information, Message = "link to {Peer} is down: {Reason}")]
    public static partial void PeerDown(this ILogger log, string peer, string reason);

    [LoggerMessage(EventId = 6, Level = LogLevel.Warning,
        Message = "{Damage}; the log was moved to {Directory}, and the node starts with an empty one")]
    public static partial void PutAside(this ILogger log, string damage, string directory);

    [LoggerMessage(EventId = 20, Level = LogLevel.Warning,
        Message = "log file {File} was truncated at byte {Offset} to remove a torn write after record {Record}")]
    public static partial void CutTornTail(this ILogger log, string file, long offset, ulong record);

    [LoggerMessage(EventId = 7, Level = LogLevel.Warning, Message = "{Peer} rejected this node: {Reason}")]
    public static partial void PeerRefuses(this ILogger log, string peer, string reason);

    [LoggerMessage(EventId = 8, Level = LogLevel.Information,
        Message = "the data directory had no recorded owner; it now belongs to {Identity}")]
    public static partial void Adopted(this ILogger log, string identity);

    [LoggerMessage(EventId = 9, Level = LogLevel.Error,
        Message = "LOST: more nodes have lost their data than the cluster tolerates; refusing requests")]
    public static partial void Lost(this ILogger log);

    [LoggerMessage(EventId = 10, Level = LogLevel.Information,
        Message = "no longer LOST: enough nodes returned with their data, or the cluster was reset")]
    public static partial void FoundAgain(this ILogger log);

    [LoggerMessage(EventId = 11, Level = LogLevel.Warning,
        Message = "fault injection is enabled (--allow-faults, for tests only): anyone who can connect to this node can slow its disk, "
            + "change its clocks and simulate a power failure")]
    public static partial void AllowsFaults(this ILogger log);

    [LoggerMessage(EventId = 12, Level = LogLevel.Information, Message = "term {Term}, leader is {Leader}")]
    public static partial void NewReign(this ILogger log, ulong term, string leader);

    [LoggerMessage(EventId = 5, Level = LogLevel.Information, Message = "stopping: {Reason}")]
    public static partial void Stops(this ILogger log, string reason);
}
