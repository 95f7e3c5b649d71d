namespace Testbed.Faults;

/// <content>Faults that limit a node's CPU, memory or disk space.</content>
public static partial class FaultKinds
{
    /// <summary>The CPU limit of a throttled node. The kernel's smallest quota is 1 ms per 100 ms.</summary>
    public static FaultArgument Cpus { get; } = new()
    {
        Word = "to",
        Reads = ShareText.Share,
        Placeholder = "CPUS",
        Field = "amount",
        Is = "a number of CPUs from 0.01 to 64, such as 0.2",
        Default = 0.2,
        Min = 0.01,
        Max = 64,
    };

    public static FaultKind Throttle { get; } = new()
    {
        Name = "throttle",
        Does = "limits the node's CPU time (`to CPUS`)",
        Means = "CPU quota",
        Evidence = "the kernel throttled the node",
        Undo = "quota lifted",
        Word = "throttled",
        Fate = NodeFate.Answers,
        Arguments = [Cpus],
    };

    public static FaultKind Oom { get; } = new()
    {
        Name = "oom",
        Does = "the memory limit is lowered until the kernel's OOM killer kills the node",
        Means = "memory limit",
        Evidence = "an OOM kill, reported by the container engine or counted by the kernel",
        Undo = "the limit is restored and the node is restarted",
        Word = "out of memory",
        Fate = NodeFate.Ends,
        RunsOut = true,
        Untested = PageCacheStays,
    };

    public static FaultKind DiskFull { get; } = new()
    {
        Name = "disk-full",
        Does = "the node's disk is filled completely",
        Means = "a volume of limited size",
        Evidence = "writes to the volume fail",
        Undo = "the space is freed, and the node is restarted if it exited",
        Word = "out of disk",
        Fate = NodeFate.Silent,
        RunsOut = true,
    };

    private static FaultKind[] OnResources => [Throttle, Oom, DiskFull];
}
