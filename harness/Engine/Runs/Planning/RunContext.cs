using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Slices;
using Testbed.Results;

namespace Testbed.Harness.Runs.Planning;

/// <summary>What a run takes from its caller, not from its spec.</summary>
/// <param name="DirectoryPath">Where relative paths begin.</param>
/// <param name="ResultsRoot">Where runs are kept unless the spec says so.</param>
/// <param name="Seed">The seed unless the spec has one.</param>
internal sealed record RunContext(string DirectoryPath, string ResultsRoot, ulong Seed)
{
    /// <summary>For a run that is only looked at, and never made.</summary>
    public static RunContext None { get; } = new("", "", 0);

    /// <summary>What <c>TESTBED_NODE_PROGRAM</c> says; it is for the built-in stores alone.</summary>
    public string? NodeProgram { get; init; }

    public IReadOnlyCollection<string> OptionVariables { get; init; } = [];

    public HostOs Os { get; init; } = HostOs.Current;

    public Func<ClusterKind, IPlatform?> Platforms { get; init; } = _ => null;

    /// <summary>The process is the harness, and not a program that uses the library.</summary>
    public bool OwnsProcess { get; init; }

    /// <summary>The command line; null: another command makes the run.</summary>
    public IReadOnlyList<string>? Argv { get; init; }

    /// <summary>What running nodes report, which counts for more than the spec; null: none were asked.</summary>
    public ResolvedCluster? RunningCluster { get; init; }

    /// <summary>What a comparison or gate makes the run for.</summary>
    public RoundKind Round { get; init; }

    /// <summary>The clock on which the run takes turns with others; null: it has the machine to itself.</summary>
    public SliceClock? Slices { get; init; }

    /// <summary>Null unless the run's load goes on at the same time as that of other runs.</summary>
    public SideBySide? SideBySide { get; init; }

    /// <summary>How long the cluster is left alone after the measured time, before the final read.</summary>
    public long QuietNanos { get; init; } = 1_000_000_000;

    /// <summary>Asks for the memory, and for the free space of a directory.</summary>
    public Func<string, MachineRoom> RoomOf { get; init; } = MachineRoom.Now;

    /// <summary>Test-only: further arguments of the nodes.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];

    /// <summary>Small enough to be exact in every JSON reader.</summary>
    public static ulong RandomSeed() => (ulong)Random.Shared.NextInt64(1L << 48);
}
