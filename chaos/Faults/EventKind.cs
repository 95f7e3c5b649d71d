namespace Testbed.Faults;

/// <summary>The kinds of event that can trigger a fault.</summary>
public enum EventKind : byte
{
    NewLeader,

    /// <summary>A node's process was restarted and is not yet serving requests.</summary>
    NodeStart,

    /// <summary>Another fault has taken effect.</summary>
    FaultStart,

    /// <summary>Another fault was healed.</summary>
    FaultEnd,
    LogLine,
    Sync,
    Rename,
    Removal,
}

/// <summary>An event observed in a cluster.</summary>
/// <param name="Node">The node's index, or <see cref="FaultTarget.NoNode"/> for a fault between groups of
/// nodes.</param>
/// <param name="Subject">The fault kind, the log line, or the path relative to the data directory.</param>
public sealed record ClusterEvent(EventKind Kind, int Node, string Subject = "")
{
    private const int MaxSubjectLength = 2_000;
    private const long NotableDelayNanos = 100_000_000;

    /// <summary>The maximum delay between the event and its detection.</summary>
    public long MaxLateNanos { get; init; }

    /// <summary>Describes a fault's timing relative to this event, for use in the fault's evidence.</summary>
    public string Describe(long afterNanos)
    {
        var node = FormattableString.Invariant($"n{Node}");

        // Sanitize the text, because it comes from the store and is printed to terminals.
        var subject = string.Concat(Subject.Take(MaxSubjectLength).Select(c => char.IsControl(c) ? '?' : c));
        var clause = Kind switch
        {
            EventKind.NewLeader => $"{node} was seen as primary",
            EventKind.NodeStart => $"{node} was started",
            EventKind.FaultStart => $"a {subject} began",
            EventKind.FaultEnd => $"a {subject} ended",
            EventKind.LogLine => $"{node} logged '{subject}'",
            EventKind.Sync => $"{node} was about to sync {subject}",
            EventKind.Rename => $"{node} was about to rename {subject}",
            _ => $"{node} was about to remove {subject}",
        };
        if (MaxLateNanos >= NotableDelayNanos)
        {
            clause += FormattableString.Invariant($" (noticed up to {MaxLateNanos / 1_000_000} ms late)");
        }

        return afterNanos == 0 ? $"when {clause}" : $"{DurationText.Format(afterNanos)} after {clause}";
    }
}

/// <summary>The event keywords that can follow <c>on</c> in a fault.</summary>
public static class EventKinds
{
    public const string Forms =
        "new-primary, node-start, start-of KIND, end-of KIND, log TEXT, sync FILE, rename FILE or removal FILE";

    /// <summary>The keyword of <see cref="EventKind.NewLeader"/> in result files.</summary>
    internal const string StoredNewLeader = "new-leader";

    public static string WordOf(EventKind kind) => kind switch
    {
        EventKind.NewLeader => "new-primary",
        EventKind.NodeStart => "node-start",
        EventKind.FaultStart => "start-of",
        EventKind.FaultEnd => "end-of",
        EventKind.LogLine => "log",
        EventKind.Sync => "sync",
        EventKind.Rename => "rename",
        _ => "removal",
    };

    /// <summary>Returns true if the event is a file system call, where the calling thread can be suspended.</summary>
    public static bool IsOnFile(this EventKind kind) => kind is EventKind.Sync or EventKind.Rename or EventKind.Removal;

    internal static bool HasSubject(this EventKind kind) => kind is not (EventKind.NewLeader or EventKind.NodeStart);

    public static EventKind? Find(string word) => Enum.GetValues<EventKind>().Cast<EventKind?>()
        .FirstOrDefault(kind => WordOf(kind!.Value) == FaultText.UsualSpelling(word));
}
