using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

/// <summary>
/// Builds a <see cref="RunRequest"/> without the checks of a user's run, so that a test can have a fake store, a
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

    /// <summary>Null: a majority of the nodes.</summary>
    public int? DataElements { get; init; }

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
    public double? RatePerSecond { init => Set(Flags.Rate, LoadShape.Of(value ?? double.PositiveInfinity)); }

    public int Clients { init => Set(Flags.Clients, value); }

    public bool PinsClients { init => Set(Flags.PinClients, value); }

    public long DurationNanos { init => Set(Flags.Duration, value); }

    public long WarmupNanos { init => Set(Flags.Warmup, value); }

    public long MaxLagNanos { init => Set(Flags.MaxLag, value); }

    public long OperationCount { init => _spec = _spec.Derive(LoadSettings.OperationCountFlag, value); }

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

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public static implicit operator RunRequest(TestRun run) => run.Resolve();

    public static implicit operator RunPlan(TestRun run) => run.Resolve().Plan();

    public static implicit operator StoreSetup(TestRun run) => run.Resolve().Store;

    public RunRequest Resolve()
    {
        // Derived values do not appear in the run's arguments.
        var spec = Spec.Derive(Flags.Nodes, new NodeChoice(AttachTo.Count > 0 ? AttachTo.Count : Nodes, AttachTo));
        if (Described is not null || Strategy != KnownSystems.Default.Name)
        {
            spec = spec.Derive(Flags.Strategy, Described ?? KnownSystems.Of(Strategy));
        }

        if (DataElements is { } elements)
        {
            spec = spec.Derive(Flags.Code, (Nodes, elements));
        }

        if (Level is { } level && AttachTo.Count == 0)
        {
            spec = spec.Derive(Flags.Level, level);
        }

        foreach (var (option, flag) in Flags.OfStores.Where(own => Settings.Said(own.Option) is not null))
        {
            spec = spec.Derive(flag, Settings.Said(option)!);
        }

        var context = new RunContext(Environment.CurrentDirectory, ResultsRoot, Seed)
        {
            Os = HostOs.Linux, Time = Time, QuietNanos = QuietNanos, RoomOf = RoomOf,
        };
        return new RunRequest(spec, context);
    }

    private void Set<T>(Flag<T> flag, T value) => _spec = _spec.With(flag, value, null);
}
