namespace Testbed.Raft;

/// <summary>Counters of log records and messages, shared by the node's components.</summary>
internal sealed class Traffic
{
    public long Records { get; set; }

    public long MessagesSent { get; set; }

    public long MessagesReceived { get; set; }

    public long AppendsSent { get; set; }

    public long AppendBytesSent { get; set; }
}
