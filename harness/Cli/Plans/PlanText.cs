using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Cli.Plans;

/// <summary>Describes a run's plan as text. Times are in seconds from the start of the measurement.</summary>
internal static class PlanText
{
    /// <summary>
    /// The approximate fixed overhead of a run, in seconds: cluster startup, the final read of all keys, the history
    /// check and chart rendering.
    /// </summary>
    private const double DefaultSeconds = 8;

    /// <summary>The approximate rate at which records are loaded and read back.</summary>
    private const double RecordsPerSecond = 10_000;

    /// <summary>Returns the plan as labelled lines. Consecutive lines with the same label belong together.</summary>
    public static IEnumerable<(string Label, string Text)> Of(RunPlan run)
    {
        yield return ("cluster", run.Store.Nodes == 0 ? run.Store.Name + "; only its client is started"
            : Text($"{run.Store.Name}, {Tolerance(run.Store)}; durability {run.Store.Attached?.Durability ?? run.Store.Level.Word()}; ")
                + Nodes(run));
        if (run.Network is { } network)
        {
            yield return ("network", network.ToString());
        }

        yield return ("workload", Workload(run.Workload));
        yield return ("load", Rate(run.Load)
            + (run.Load.Generators == 0 ? "" : Text($", from {run.Load.Generators} generator{(run.Load.Generators == 1 ? "" : "s")}"))
            + Text($"; {run.Load.Clients} clients") + (run.Load.Connections == 1 ? "" : Text($" on {run.Load.Connections} connections"))
            + Text($"; timeout {DurationText.Format(run.Load.TimeoutNanos)}; seed {run.Seed}")
            + (run.Request.SeedGiven ? "" : Text($" (random; repeat with --seed {run.Seed})")));
        if (run.Load.Retries > 0)
        {
            var pause = run.Load.BackoffNanos == 0 ? "at once" : "after " + DurationText.Format(run.Load.BackoffNanos);
            yield return ("load", $"a failed operation is sent again {pause}, up to {Units.Count(run.Load.Retries, "time")}");
        }

        if (run.Load.Precondition > 0)
        {
            yield return ("load", Text($"first {run.Load.Precondition:N0} operations as fast as possible"));
        }

        // The times of failovers cannot be planned, so a note describes their waits.
        var isScheduled = run.Faults.Failovers == 0;
        if (isScheduled)
        {
            yield return ("phases", string.Join(", ",
                PlannedPhases.Of(run.Schedule, run.Load.WarmupNanos, run.Load.DurationNanos, run.Faults.UpgradeAtNanos)
                    .Select(phase => $"{phase.Name} from {Seconds(phase.FromNanos)}")
                    .Append("end at " + Seconds(run.Load.DurationNanos))));
        }
        else
        {
            yield return ("faults", FailoverPlan.Harm(run.Faults, run.Store));
        }

        foreach (var fault in isScheduled ? run.Schedule.Faults : [])
        {
            if (fault.Trigger is not null || fault.Kind.IsAction || fault.FailoverWaitNanos > 0)
            {
                yield return ("faults", FaultText.Of(fault));
                continue;
            }

            if (fault.ReadyWaitNanos > 0)
            {
                yield return ("faults", $"{fault.Kind} {fault.Target.Word} at {Seconds(fault.AtNanos)}, then wait up to "
                    + $"{DurationText.Format(fault.ReadyWaitNanos)} until its replacement is Ready (--failover-wait)");
                continue;
            }

            yield return ("faults", $"{fault.Kind} {fault.Target.Word} at {Seconds(fault.AtNanos)}{PhaseOf(fault)}, undone "
                + (fault.HealAtNanos is { } heal ? "at " + Seconds(heal)
                    : fault.OutlastsWarmUp ? "when the measured time ends"
                    : fault.Phase == FaultPhase.Measured ? "at " + Seconds(run.Load.DurationNanos) : "at the end of that phase")
                + (fault.IfPossible ? ", if possible" : ""));
        }

        if (isScheduled && run.Request.Spec.IsExplicit(Flags.FailoverWait) && run.Faults.FailoverWaitNanos > 0)
        {
            var awaited = run.Store.MayFailOver ? "a successor or a recovery" : "a recovery";
            yield return ("faults", $"the schedule waits up to {DurationText.Format(run.Faults.FailoverWaitNanos)} for {awaited}");
        }

        if (run.Schedule.Faults.Count == 0)
        {
            yield return ("faults", run.Faults.UpgradeTo is { } build
                ? $"each node is restarted once with {build}" : "none");
        }

        if (run.Store.ChosenPromises is not null)
        {
            yield return ("promises", PromiseText.Of(run.Store.Promises));
        }

        yield return ("limits", Limits(run));
        yield return ("disk", !run.Load.Shape.IsPaced
            ? "usage depends on throughput; the workload stops before the disk is full"
            : $"at least {Units.Bytes(run.Size.DiskBytes)} to record and check the history");
        foreach (var note in run.Notes)
        {
            yield return ("note", note);
        }

        if (run.Request.Spec.PlacesLine is { } places)
        {
            yield return ("options", places);
        }
    }

    /// <summary>
    /// Returns the run's directory, with placeholders for the time and id that are chosen at the start.
    /// </summary>
    public static string DirectoryOf(RunPlan run) => Path.Combine(run.Output.ResultsRoot,
        RunDirectory.NameOf("TIME", run.System.Name, run.Workload.Name, run.FaultWord, "ID"));

    /// <summary>Estimates how long a run takes.</summary>
    public static double SecondsOf(RunPlan run) =>
        ((run.Load.WarmupNanos + run.Load.DurationNanos) / 1e9) + DefaultSeconds
        + (run.DataSet is not null ? 0 : 2 * run.Workload.InsertCount / RecordsPerSecond);

    public static string Time(double seconds) => seconds < 120
        ? Text($"about {seconds:F0} s") : Text($"about {seconds / 60:F0} minutes");

    private static string Tolerance(StoreFacts store) =>
        store.Tolerance is { } nodes ? Text($"tolerates {nodes}") : "tolerance unknown";

    private static string Nodes(RunPlan run) => run.Place.Kind switch
    {
        ClusterKind.Attach => "already running at " + run.Store.NameTunnels(string.Join(",", run.Store.AttachTo))
            + (run.Store.Attached?.Members is { } members && members > run.Store.Nodes ? Text($", with {members} members") : "")
            + (run.Store.Attached?.Encryption is { } encryption ? "; " + encryption : ""),
        ClusterKind.Docker => run.Place.Image is { } image ? "containers of " + image
            : "containers with " + (run.System.Launcher.Program ?? run.Place.NodeProgram ?? "the node program next to the harness"),
        ClusterKind.Kubernetes => "Pods of " + (run.Place.Image ?? run.Place.Kube.Image),
        _ => "processes of " + (run.System.Launcher.Program ?? run.Place.NodeProgram ?? "the node program next to the harness")
            + (run.Place.BasePort == 0 ? "" : Text($" starting at port {run.Place.BasePort}")),
    };

    private static string Workload(WorkloadSpec w)
    {
        var all = w.Weights.Sum();
        var fields = w.LengthIsOfRecord ? 1 : w.FieldCount;
        var (min, max) = (w.Length.Min * fields, w.Length.Max * fields);
        var mix = Enum.GetValues<OperationType>().Where(type => w.Weights[(int)type] > 0)
            .Select(type => Text($"{100 * w.Weights[(int)type] / all:0.##} % {OperationNames.Of(type)}"));
        return w.Name + ": " + string.Join(", ", mix) + (w.HasTransactions
            ? Text($"; transactions of 1 to {w.MaxTransactionSteps} steps on {w.InsertCount:N0} lists")
            : Text($"; {w.InsertCount:N0} records of ")
                + (min == max ? Text($"{max:N0} bytes") : Text($"{min:N0} to {max:N0} bytes")));
    }

    private static string Rate(LoadSettings load) => load.Shape switch
    {
        PeakShare share => Text($"{share.Percent} % of the peak that a short search finds, {load.Arrival}"),
        { FixedRate: { } rate } => Text($"{rate:#,0.##} operations/s, {load.Arrival}"),
        { HasStages: true } => $"operations/s: {RateText.Write(load.Shape)}, {load.Arrival}",
        _ => "as fast as possible",
    };

    private static string Limits(RunPlan run)
    {
        List<string> limits = [.. run.Thresholds.All.Select(limit => limit.Text)];
        if (run.Load.Shape.IsPaced)
        {
            limits.Add("schedule lag p99 at most " + DurationText.Format(run.Load.MaxLagNanos));
        }

        return limits.Count == 0 ? "none" : string.Join(", ", limits);
    }

    private static string PhaseOf(PlannedFault fault) =>
        fault.Phase == FaultPhase.Measured ? "" : " of " + FaultPhases.NameOf(fault.Phase);

    private static string Seconds(long nanos) => Text($"{nanos / 1e9:0.#} s");

    private static string Text(FormattableString text) => FormattableString.Invariant(text);
}
