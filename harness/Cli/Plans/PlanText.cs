using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Operations;
using Testbed.Reports;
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
    public static IEnumerable<(string Label, string Text)> Of(PreparedRun run)
    {
        var o = run.Options;
        yield return ("cluster", o.Nodes == 0 ? o.ClusterName + "; only its client is started"
            : Text($"{o.ClusterName}, tolerates {o.Tolerance}; durability {o.Cluster.Attached?.Durability ?? o.Level.Word()}; ")
                + Nodes(o));
        yield return ("workload", Workload(run.Workload));
        yield return ("load", (o.Shape is LoadShape.Constant(var rate)
                ? Text($"{rate:#,0.##} operations/s, {o.Arrival}") : "as fast as possible")
            + (o.Generators == 0 ? "" : Text($", from {o.Generators} generator{(o.Generators == 1 ? "" : "s")}"))
            + Text($"; {o.Clients} clients") + (o.Connections == 1 ? "" : Text($" on {o.Connections} connections"))
            + Text($"; timeout {DurationText.Format(o.TimeoutNanos)}; seed {o.Seed}")
            + (o.SeedGiven ? "" : Text($" (random; repeat with --seed {o.Seed})")));
        if (o.Precondition > 0)
        {
            yield return ("load", Text($"first {o.Precondition:N0} operations as fast as possible"));
        }

        yield return ("phases", string.Join(", ",
            PlannedPhases.Of(run.Plan, o.WarmupNanos, o.DurationNanos, o.UpgradeAtNanos)
                .Select(phase => $"{phase.Name} from {Seconds(phase.FromNanos)}")
                .Append("end at " + Seconds(o.DurationNanos))));
        foreach (var fault in run.Plan.Faults)
        {
            if (fault.Trigger is not null || fault.Kind.IsAction || fault.FailoverWaitNanos > 0)
            {
                yield return ("faults", FaultText.Of(fault));
                continue;
            }

            yield return ("faults", $"{fault.Kind} {fault.Target} at {Seconds(fault.AtNanos)}{PhaseOf(fault)}, undone "
                + (fault.HealAtNanos is { } heal ? "at " + Seconds(heal)
                    : fault.Phase == FaultPhase.Measured ? "at " + Seconds(o.DurationNanos) : "at the end of that phase")
                + (fault.IfPossible ? ", if possible" : ""));
        }

        if (run.Plan.Faults.Count == 0)
        {
            yield return ("faults", o.UpgradeTo is { } build
                ? $"each node is restarted once with {build}" : "none");
        }

        if (o.Spec.Has(Flags.Promises))
        {
            yield return ("promises", PromiseText.Of(o.Promises));
        }

        yield return ("limits", Limits(o));
        yield return ("disk", o.Shape is LoadShape.Closed
            ? "usage depends on throughput; the workload stops before the disk is full"
            : $"at least {Units.Bytes(RunSize.Planned(o, run.Workload).DiskBytes)} to record and check the history");
        foreach (var note in run.Notes)
        {
            yield return ("note", note);
        }

        if (o.Spec.PlacesLine is { } places)
        {
            yield return ("options", places);
        }
    }

    /// <summary>
    /// Returns the run's directory, with placeholders for the time and id that are chosen at the start.
    /// </summary>
    public static string DirectoryOf(PreparedRun run) => Path.Combine(run.Options.ResultsRoot,
        RunDirectory.NameOf("TIME", run.Options.Strategy, run.Workload.Name, run.FaultWord, "ID"));

    /// <summary>Estimates how long a run takes.</summary>
    public static double SecondsOf(PreparedRun run) =>
        ((run.Options.WarmupNanos + run.Options.DurationNanos) / 1e9) + DefaultSeconds
        + (run.DataSet is not null ? 0 : 2 * run.Workload.InsertCount / RecordsPerSecond);

    public static string Time(double seconds) => seconds < 120
        ? Text($"about {seconds:F0} s") : Text($"about {seconds / 60:F0} minutes");

    private static string Nodes(RunOptions o) => o.Kind switch
    {
        ClusterKind.Attach => "already running at " + string.Join(",", o.AttachTo)
            + (o.Cluster.Attached?.Members is { } members && members > o.Nodes ? Text($", with {members} members") : "")
            + (o.Cluster.Attached?.Encryption is { } encryption ? "; " + encryption : ""),
        ClusterKind.Docker => (o.NodeImage ?? o.System.Launcher.Image) is { } image ? "containers of " + image
            : "containers with " + (o.System.Launcher.Program ?? o.NodeProgram ?? "the node program next to the harness"),
        ClusterKind.Kubernetes => "Pods of " + (o.NodeImage ?? o.System.Launcher.Image ?? o.Kube.Image),
        _ => "processes of " + (o.System.Launcher.Program ?? o.NodeProgram ?? "the node program next to the harness")
            + (o.BasePort == 0 ? "" : Text($" starting at port {o.BasePort}")),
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

    private static string Limits(RunOptions o)
    {
        List<string> limits = [.. o.Thresholds.All.Select(limit => limit.Text)];
        if (o.Shape is LoadShape.Open)
        {
            limits.Add("schedule lag p99 at most " + DurationText.Format(o.MaxLagNanos));
        }

        return limits.Count == 0 ? "none" : string.Join(", ", limits);
    }

    private static string PhaseOf(PlannedFault fault) =>
        fault.Phase == FaultPhase.Measured ? "" : " of " + FaultPhases.NameOf(fault.Phase);

    private static string Seconds(long nanos) => Text($"{nanos / 1e9:0.#} s");

    private static string Text(FormattableString text) => FormattableString.Invariant(text);
}
