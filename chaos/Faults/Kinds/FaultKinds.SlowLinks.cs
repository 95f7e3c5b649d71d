namespace Testbed.Faults;

/// <content>Links on which bytes arrive, but late.</content>
public static partial class FaultKinds
{
    /// <summary>How much longer bytes take, in nanoseconds.</summary>
    public static FaultArgument Delay { get; } = LinkTime("delay", "delay_ns", "50ms") with { Alone = 50 * Milli };

    /// <summary>By how much the delay is longer or shorter at times, in nanoseconds.</summary>
    public static FaultArgument Jitter { get; } = LinkTime("jitter", "jitter_ns", "10ms");

    /// <summary>Maximum bytes per second of each link and direction; 0: no limit.</summary>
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

    /// <summary>Maximum bytes per second of all links of a node together, in each direction; 0: no limit.</summary>
    public static FaultArgument NodeRate { get; } = Rate with { Word = "node-rate", Field = "node_bytes_per_second" };

    /// <summary>Packets of 100 that are lost.</summary>
    public static FaultArgument Loss { get; } = Share("loss", alone: 5);

    /// <summary>Packets of 100 that are sent twice.</summary>
    public static FaultArgument Duplicate { get; } = Share("duplicate");

    /// <summary>Packets of 100 that overtake others.</summary>
    public static FaultArgument Reorder { get; } = Share("reorder");

    /// <summary>Everything takes longer, both ways.</summary>
    public static FaultKind SlowLink { get; } = Slow(
        "slow-link",
        "all of the node's traffic, including client traffic, is delayed (`delay TIME`, 50 ms by "
        + "default, plus or minus `jitter TIME`) or rate-limited (`rate SIZE` per second on each link, "
        + "`node-rate SIZE` across all links)",
        new LinkReach(Towards: true, From: true, Clients: true), "with slow links between them");

    /// <summary>What reaches the node takes longer.</summary>
    public static FaultKind SlowLinkIn { get; } = Slow(
        "slow-link-in", "like `slow-link`, for incoming traffic only",
        new LinkReach(Towards: true, From: false, Clients: true), null);

    /// <summary>What the node sends takes longer.</summary>
    public static FaultKind SlowLinkOut { get; } = Slow(
        "slow-link-out", "like `slow-link`, for outgoing traffic only",
        new LinkReach(Towards: false, From: true, Clients: true), null);

    /// <summary>Packets go astray, which TCP makes good in its own time.</summary>
    public static FaultKind LossyLink { get; } = new()
    {
        Name = "lossy-link",
        Does = "the node's packets are dropped (`loss PERCENT`, 5 by default), duplicated "
            + "(`duplicate PERCENT`) or reordered (`reorder PERCENT`)",
        Means = "the kernel's netem, through `tc`; processes run in their own network namespace",
        Evidence = "measured versus requested share of dropped and reordered packets",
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
        Evidence = "measured versus requested delay, bytes held back by the rate limit",
        Undo = "bytes flow without delay; the delay measured during the fault",
        Word = "with slow links",
        WordBetween = wordBetween,
        Fate = NodeFate.Answers,
        Arguments = [Delay, Jitter, Rate, NodeRate],
        Links = links,
        Untested = PacketsStay,
    };

    private static FaultArgument LinkTime(string word, string field, string example) =>
        Time(word, field, example) with { Is = $"a time from 200us to 10s, such as {example}", Min = 200_000 };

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
