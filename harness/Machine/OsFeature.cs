namespace Testbed.Harness.Machine;

/// <summary>A feature that only some operating systems support. See <see cref="HostOs"/>.</summary>
/// <param name="What">A description of the feature, phrased as the subject of a sentence.</param>
/// <param name="Otherwise">The behavior on systems that lack the feature.</param>
internal sealed record OsFeature(string What, string Otherwise = "rejected before the run starts")
{
    public static OsFeature Pause { get; } = new("pausing or starving a process");

    public static OsFeature OrderlyStop { get; } =
        new("gracefully stopping a node of an external store or a persistent cluster");

    public static OsFeature EmbeddedStores { get; } = new("testing an embedded store");

    public static OsFeature ExternalLinks { get; } = new("cutting or slowing the links of an external store");

    public static OsFeature ContainerFaults { get; } = new("injecting link or file faults with --cluster docker");

    public static OsFeature PacketLoss { get; } = new("dropping packets");

    public static OsFeature SyncWatch { get; } =
        new("intercepting fsync calls (for file events, and an external store's disk faults and power failures)");

    public static OsFeature KeptSidecars { get; } = new("running a persistent cluster with sidecars");

    public static OsFeature ChildProcesses { get; } =
        new("measuring the CPU time and memory of child processes", "marked incomplete; cannot pass a gate");

    public static OsFeature DiskWrites { get; } =
        new("counting the bytes that a process writes to disk", "not measured");

    public static OsFeature Disturbance { get; } = new("detecting CPU interference from other processes", "not measured");

    public static OsFeature PreciseTimers { get; } =
        new("timing delays and CPU use more finely than 15.6 ms", "short delays overshoot");

    public static IReadOnlyList<OsFeature> All { get; } =
    [
        Pause, OrderlyStop, EmbeddedStores, ExternalLinks, ContainerFaults, PacketLoss, SyncWatch, KeptSidecars,
        ChildProcesses, DiskWrites, Disturbance, PreciseTimers,
    ];
}
