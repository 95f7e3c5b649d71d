using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// Builds a <see cref="RunOptions"/> without the checks of a user's run, so that a test can have a fake store, a
/// duration of six nanoseconds or a fault that the machine lacks.
/// </summary>
internal sealed record TestRun
{
    private RunSpec _spec = RunSpec.Empty;

    public RunSpec Spec { get => _spec; init => _spec = value; }

    public string Strategy { get; init; } = KnownSystems.Default.Name;

    /// <summary>Null: the store that is known as <see cref="Strategy"/>.</summary>
    public SystemDescription? Described { get; init; }

    public SystemSettings Settings { get; init; } = SystemSettings.None;

    public int Nodes { get; init; } = 5;

    public int DataElements { get; init; } = 3;

    public Durability? Level { get; init; } = Durability.Memory;

    public IReadOnlyList<string> AttachTo { get; init; } = [];

    public ulong Seed { get; init; }

    public string ResultsRoot { get; init; } = "";

    public long QuietNanos { get; init; } = RunContext.None.QuietNanos;

    public Func<string, MachineCapacity> RoomOf { get; init; } = MachineCapacity.Now;

    public ClusterKind Kind { init => Set(Flags.Cluster, value); }

    public string NodeProgram { init => Set(Flags.NodeProgram, value); }

    public string Workload { init => Set(Flags.Workload, value); }

    public long Records { init => Set(Flags.Records, value); }

    /// <summary>Null: closed loop.</summary>
    public double? RatePerSecond { init => Set(Flags.Rate, value ?? double.PositiveInfinity); }

    public int Clients { init => Set(Flags.Clients, value); }

    public bool PinsClients { init => Set(Flags.PinClients, value); }

    public long DurationNanos { init => Set(Flags.Duration, value); }

    public long WarmupNanos { init => Set(Flags.Warmup, value); }

    public long MaxLagNanos { init => Set(Flags.MaxLag, value); }

    public long OperationCount { init => _spec = _spec.Derive(RunLength.OperationCount, value); }

    public bool AllowOutage { init => Set(Flags.AllowOutage, value); }

    public string UpgradeTo { init => Set(Flags.UpgradeTo, value); }

    public bool FailFast { init => Set(Flags.FailFast, value); }

    public bool Report { init => _spec = _spec.Derive(Flags.NoReport, !value); }

    public FaultRequest Faults
    {
        init => _spec = _spec.WithFaults(value.Faults)
            .With(Flags.Kill, value.Kill > 0 ? value.Kill : null)
            .With(Flags.NoRestart, value.NoRestart ? true : null)
            .With(Flags.Pause, value.Pause > 0 ? value.Pause : null);
    }

    public Thresholds Thresholds
    {
        init => _spec = _spec
            .With(Flags.MaxReadP99, value.MaxReadP99Nanos)
            .With(Flags.MaxWriteP99, value.MaxWriteP99Nanos)
            .With(Flags.MinGoodput, value.MinGoodput)
            .With(Flags.Threshold, value.Limits);
    }

    public static implicit operator RunOptions(TestRun run) => run.Resolve();

    public RunOptions Resolve()
    {
        var cluster = new ResolvedCluster(Described ?? KnownSystems.Of(Strategy), Nodes, DataElements, Settings, Level)
        {
            AttachTo = AttachTo,
        };
        var context = new RunContext("", ResultsRoot, Seed)
        {
            Os = HostOs.Linux,
            RunningCluster = cluster, QuietNanos = QuietNanos, RoomOf = RoomOf,
        };
        return new RunOptions(Spec, context);
    }

    private void Set<T>(Flag<T> flag, T value) => _spec = _spec.With(flag, value, null);
}
