using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options;

namespace Testbed.Harness.Planning;

/// <summary>The inputs of a run that come from its caller rather than from its spec.</summary>
/// <param name="DirectoryPath">The base directory for relative paths.</param>
/// <param name="ResultsRoot">The results directory to use if the spec has none.</param>
/// <param name="Seed">The seed to use if the spec has none.</param>
internal sealed record RunContext(string DirectoryPath, string ResultsRoot, ulong Seed)
{
    /// <summary>An empty context for a run that is inspected but never executed.</summary>
    public static RunContext None { get; } = new("", "", 0);

    /// <summary>The value of <c>TESTBED_NODE_PROGRAM</c>, which applies only to the built-in stores.</summary>
    public string? NodeProgram { get; init; }

    /// <summary>True if <c>harness.sh --native</c> would replace the bundled node program with a faster one.</summary>
    public bool OffersNativeNodes { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public HostOs Os { get; init; } = HostOs.Current;

    public Func<ClusterKind, IPlatform?> Platforms { get; init; } = _ => null;

    public IUserContainers? UserContainers { get; init; }

    public IUserContainers? UserPods { get; init; }

    /// <inheritdoc cref="IServerAccess"/>
    public IServerAccess? Servers { get; init; }

    /// <summary>Tells the user about a wait that comes before the run has a view.</summary>
    public Action<string> Say { get; init; } = _ => { };

    /// <summary>True if this process is the harness itself rather than a program that uses the library.</summary>
    public bool OwnsProcess { get; init; }

    /// <summary>The command line, or null if another command started the run.</summary>
    public IReadOnlyList<string>? Argv { get; init; }

    /// <summary>True if the run stands alone, so that its defaults need not match those of other runs.</summary>
    public bool IsSingle { get; init; }

    /// <summary>True if a series sets the length of its runs, so that a workload file's limits do not apply.</summary>
    public bool IgnoresFileLength { get; init; }

    /// <summary>The kind of comparison or gate round that the run belongs to.</summary>
    public RoundKind Round { get; init; } = RoundKinds.Main;

    /// <summary>The clock of a time-sliced run, or null if the run does not alternate with other runs.</summary>
    public SliceClock? Slices { get; init; }

    /// <summary>Coordinates runs whose loads execute concurrently. Null for any other run.</summary>
    public SideBySide? SideBySide { get; init; }

    /// <summary>
    /// True if an earlier run showed that followers refuse reads. Comparing the replicas would only wait for timeouts.
    /// </summary>
    public bool HasSilentReplicas { get; init; }

    /// <summary>
    /// True to wait after loading until the nodes have widened their narrow values. A short round would otherwise
    /// measure that work in some launches, and not in others.
    /// </summary>
    public bool AwaitsWidening { get; init; }

    /// <summary>The idle time between the end of the measurement and the final read.</summary>
    public long QuietNanos { get; init; } = 1_000_000_000;

    /// <summary>Returns the available memory and the free disk space for a directory.</summary>
    public Func<string, MachineCapacity> RoomOf { get; init; } = MachineCapacity.Now;

    /// <summary>Runs a command in the user's shell, given the command, its directory and further variables.</summary>
    public Func<string, string, IReadOnlyDictionary<string, string>?, CancellationToken, Task<ProgramResult>> Shell
    {
        get;
        init;
    } = UserCommand.InShellAsync;

    /// <summary>Additional node arguments, for tests only.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];

    /// <summary>Returns the platform of the containers that the user named, or null if this program lacks it.</summary>
    public IUserContainers? PlatformOf(ContainerChoice? choice) => choice?.Service is null ? UserContainers : UserPods;

    /// <summary>Returns a random seed that is small enough for every JSON parser to read exactly.</summary>
    public static ulong RandomSeed() => (ulong)Random.Shared.NextInt64(1L << 48);
}
