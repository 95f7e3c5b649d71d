namespace Testbed.Faults;

/// <content>Faults that slow down network traffic.</content>
public static partial class FaultKinds
{
    /// <summary>The added latency, in nanoseconds.</summary>
    public static FaultArgument Delay { get; } = LinkTime("delay", "delay_ns", "50ms") with { Alone = 50 * Milli };

    /// <summary>The maximum random deviation from the delay, in nanoseconds.</summary>
    public static FaultArgument Jitter { get; } = LinkTime("jitter", "jitter_ns", "10ms");

    /// <summary>The maximum bytes per second for each link and direction. Zero means unlimited.</summary>
    public static FaultArgument Rate { get; } = new()
    {
        Word = "rate",
        Reads = FaultAmounts.BytesPerSecond,
        Writes = FaultAmounts.BytesText,
        Placeholder = "SIZE",
        Field = "bytes_per_second",
        Is = "a number of bytes per second from 1KB to 1TB, such as 1MB",
        Min = 1_000,
        Max = 1e12,
    };

    /// <summary>
    /// The maximum bytes per second across all of a node's links, per direction. Zero means unlimited.
    /// </summary>
    public static FaultArgument NodeRate { get; } = Rate with { Word = "node-rate", Field = "node_bytes_per_second" };

    /// <summary>The percentage of packets to drop.</summary>
    public static FaultArgument Loss { get; } = Share("loss", alone: 5);

    /// <summary>The percentage of packets to duplicate.</summary>
    public static FaultArgument Duplicate { get; } = Share("duplicate");

    /// <summary>The percentage of packets to reorder.</summary>
    public static FaultArgument Reorder { get; } = Share("reorder");

    /// <summary>Delays the node's traffic in both directions.</summary>
    public static FaultKind SlowLink { get; } = Slow(
        "slow-link",
        "all of the node's traffic, including client traffic, is delayed (`delay TIME`, 50 ms by "
        + "default, plus or minus `jitter TIME`) or rate-limited (`rate SIZE` per second on each link, "
        + "`node-rate SIZE` across all links)",
        new LinkReach(Towards: true, From: true, Clients: true), "with slow links between them");

    /// <summary>Delays the node's incoming traffic.</summary>
    public static FaultKind SlowLinkIn { get; } = Slow(
        "slow-link-in", "like `slow-link`, for incoming traffic only",
        new LinkReach(Towards: true, From: false, Clients: true), null);

    /// <summary>Delays the node's outgoing traffic.</summary>
    public static FaultKind SlowLinkOut { get; } = Slow(
        "slow-link-out", "like `slow-link`, for outgoing traffic only",
        new LinkReach(Towards: false, From: true, Clients: true), null);

    /// <summary>Drops, duplicates or reorders packets. TCP recovers from this at the cost of latency.</summary>
    public static FaultKind LossyLink { get; } = new()
    {
        Name = "lossy-link",
        Does = "the node's packets are dropped (`loss PERCENT`, 5 by default), duplicated "
            + "(`duplicate PERCENT`) or reordered (`reorder PERCENT`)",
        Means = "the kernel's netem, through `tc`; processes run in their own network namespace",
        Evidence = "the measured packet loss and reordering rates, compared with the requested rates",
        Undo = "netem removed",
        Word = "with lossy links",
        Fate = NodeFate.Answers,
        Arguments = [Loss, Duplicate, Reorder],
        ActsOnPackets = true,
    };

    private static FaultKind Slow(string name, string does, LinkReach links, string? wordBetween) => new()
    {
        Name = name,
        Does = does,
        Means = "link proxy",
        Evidence = "the measured and requested delays, and the number of bytes queued by the rate limit",
        Undo = "the delay is removed; the delay measured during the fault is recorded",
        Word = "with slow links",
        WordBetween = wordBetween,
        Fate = NodeFate.Answers,
        Arguments = [Delay, Jitter, Rate, NodeRate],
        Links = links,
        Untested = PacketsStay,
    };

    private static FaultArgument LinkTime(string word, string field, string example) =>
        Time(word, field, example) with { Is = $"a duration from 200us to 10s, such as {example}", Min = 200_000 };

    private static FaultArgument Share(string word, double? alone = null) => new()
    {
        Word = word,
        Reads = ShareText.Percent,
        Writes = ShareText.PercentText,
        Doubt = ShareText.Doubt,
        Placeholder = "PERCENT",
        Field = word + "_percent",
        Is = "a percentage of packets, such as 5",
        Alone = alone,
        Min = 0.01,
        Max = 100,
    };
}
