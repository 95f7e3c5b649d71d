using System.CommandLine;
using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Cli.Commands;

internal static class RunCommand
{
    public static CliCommand Create(CliContext context)
    {
        var command = new CliCommand(
            "run",
            "Runs a workload, with or without faults, and checks every answer. Starts a cluster or attaches to a "
                + "running store, and writes the results to a directory.",
            "harness run --system ecc --workload b --kill 2",
            "harness run --nodes postgres://user@host/db",
            "harness run --system raft --fault \"pause:primary@10s for 5s\"",
            "harness run --system raft --rate 1000..20000 --duration 60s",
            "harness run --system raft --sites \"n0,n1|n2,n3|n4\" --round-trip 60ms --rate 200",
            "harness run --workload a --rate max --clients 256 --duration 20s",
            "harness run --kill 2 --limit \"read.p99 < 20ms\" --limit \"write.p99 < 50ms in degraded\" --junit junit.xml",
            "harness run --system raft --durability os --duration 10m --chaos rough --seed 7")
        {
            MostUsed =
            [
                ("--system NAME|FILE", "Store to start; see 'harness systems'."),
                ("--nodes N|URL", "Nodes to start, or the URL of your database."),
                ("--clean-up false", "Keeps the run's keys in your database."),
                ("--compose PROJECT", "Tests your database in Compose; in Pods, --service."),
                ("--workload b", "YCSB workload a to f, or a property file."),
                ("--rate N|A..B|50%|max", "Operations per second, a ramp, or a share of the peak."),
                ("--duration 30s", "Length of the measurement."),
                ("--failovers N", "Measures N failovers; see also 'harness failover'."),
                ("--kill N", "Kills N nodes, and restarts them."),
                ("--fault FAULT", "Injects a fault; see the third example."),
                ("--limit \"read.p99 < 20ms\"", "Exits with code 1 if this is not met."),
                ("--dry-run", "Shows the plan without running it."),
            ],
            Tasks =
            [
                ("Choose the store", [
                    Flags.Strategy, Flags.Nodes, Flags.Compose, Flags.Service, Flags.Namespace, Flags.CleanUp,
                    Flags.ClientSetting, Flags.Level, Flags.Cluster]),
                ("Shape the load", [
                    Flags.Workload, Flags.Properties, Flags.Records, Flags.ValueSize, Flags.Rate, Flags.Duration,
                    Flags.Warmup, Flags.Clients, Flags.Timeout, Flags.Seed]),
                ("Inject faults", [
                    Flags.Kill, Flags.Fault, Flags.Chaos, Flags.Failovers, Flags.FailoverBy, Flags.Trigger, Flags.App]),
                ("Judge and report", [
                    Flags.Threshold, Flags.Promises, Flags.Results, Flags.Label, Flags.Json, Flags.JUnit, Flags.DryRun,
                    Flags.Yes, Flags.Verbose]),
            ],
        };
        var flags = Flags.All.Append(OptionSources.File)
            .OrderBy(flag => flag.Section is Flags.OfContainers or Flags.OfKubernetes or Flags.OfUpgrade);
        return command.With(flags).Does(context, (spec, parse, cancel) => RunAsync(spec, parse, context, cancel));
    }

    public static async Task<int> RunAsync(
        RunSpec spec, ParseResult parse, CliContext context, CancellationToken cancel)
    {
        var forRuns = context.ForRuns(parse);
        var run = RunResolver.ResolveSingle(await ProjectResolver.CompleteAsync(spec, forRuns, cancel), forRuns);
        await ConfirmFoundStoreAsync(run, context, cancel);
        return await MakeAsync(run, context, spec.PlacesLine, cancel);
    }

    /// <summary>Shows the plan and asks before faults hit a store or use a login that the harness chose.</summary>
    public static async Task ConfirmFoundStoreAsync(RunRequest run, CliContext context, CancellationToken cancel)
    {
        var isSettled = run.Spec.Get(Flags.Yes) || run.Spec.Get(Flags.DryRun);
        var inference = run.Spec.Found?.Inference ?? (run.Place.HasService ? "the harness found these Pods by itself" : null);
        if (inference is null || !run.Faults.AreAsked || isSettled)
        {
            return;
        }

        // Until the user has agreed, the store must be as unaffected as by a dry run.
        var plan = await RunPlanner.PlanAsync(run.With(run.Spec.Derive(Flags.DryRun, true)), cancel);
        var harm = run.Faults.Failovers > 0 ? FailoverPlan.Harm(run.Faults, plan.Store) : "the faults are real";
        if (plan.Store.Containers is { Pods.Place: var place, Nodes: var nodes })
        {
            inference += $" ({string.Join(", ", nodes.Select(node => node.Name))} in {place})";
        }

        await Confirmation.RequireAsync(context, run.Spec, $"{inference}, and {harm}", DryRun.Lines(PlanText.Of(plan)), cancel);
    }

    /// <summary>Executes a run, or prints its plan if <c>--dry-run</c> is set.</summary>
    public static async Task<int> MakeAsync(RunRequest run, CliContext context, string? note, CancellationToken cancel)
    {
        await Confirmation.RequireForPeakAsync(context, [run], cancel);
        var typed = run.With(run.Context with { Argv = [.. Passwords.HideAll(context.Argv)] });
        return await context.MakeAsync(run, () => DryRun.ShowAsync(run, context, cancel), ExecuteAsync, note);

        Task<int> ExecuteAsync(IRunView view) =>
            PeakSearch.BeforeAsync(typed, new SeriesHost(view, cancel), known => context.Run(known, view, cancel));
    }
}
