using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Rounds;

/// <summary>The outcome of a search.</summary>
/// <param name="Peak">Null if the search failed.</param>
/// <param name="Run">The run that gave the peak, or that says why there is none.</param>
internal sealed record SearchedPeak(FoundPeak? Peak, FinishedRun Run);

/// <summary>Finds a store's peak throughput in short runs in real time, with ever more clients.</summary>
internal static class PeakSearch
{
    /// <summary>The goodput of two launches often differs by this factor, so a smaller gain is none.</summary>
    public const double MinGain = 1.1;

    /// <summary>With the usual 64 clients, the built-in stores reach only half to two thirds of their peak.</summary>
    public const int FirstClients = 256;

    private const int LastClients = 4_096;
    private const int Factor = 4;
    private const long MeasuredNanos = 1_000_000_000;

    /// <summary>The warm-up in which the harness's own code for a store gets compiled for speed.</summary>
    private const long ColdNanos = 3_000_000_000;

    /// <param name="name">The name of the run's store in progress lines.</param>
    /// <param name="isCold">False if this process has already saturated a store of that kind.</param>
    public static async Task<SearchedPeak> FindAsync(RunRequest run, string name, RunSeries series, bool isCold = true)
    {
        var clients = run.Load.AreClientsChosen ? run.Load.Clients : FirstClients;
        var best = await TryAsync(clients, isCold ? ColdNanos : 0);
        while (best.Peak is { } peak && !run.Load.AreClientsChosen && peak.Clients < LastClients)
        {
            // A store that fails with more clients has shown its peak with fewer.
            var more = await TryAsync(peak.Clients * Factor, warmupNanos: 0);
            if (!IsFinal(more) && !(more.Peak?.Goodput > MinGain * peak.Goodput))
            {
                break;
            }

            best = more;
        }

        if (best.Peak is not { } found)
        {
            return best;
        }

        // The best of several short runs may have met a fast moment of the machine. Too low a rate does less harm.
        var again = await TryAsync(found.Clients, warmupNanos: 0);
        return IsFinal(again) || again.Peak?.Goodput < found.Goodput ? again : best;

        static bool IsFinal(SearchedPeak step) =>
            step.Run.Summary.ExitCode is ExitCodes.Invalid or ExitCodes.Interrupted;

        async Task<SearchedPeak> TryAsync(int count, long warmupNanos)
        {
            var trial = At(run, count).KeptIn(Path.Combine(series.DirectoryPath, "peak"));
            trial = trial.With(trial.Spec.With(Flags.Warmup, Math.Max(trial.Load.WarmupNanos, warmupNanos)));
            var label = $"searching for the peak of {name}, with {Units.Count(count, "client")}";
            var last = (await series.MakeAsync(new SeriesStep(label, _ => series.Host.MakeInOrderAsync(trial)))).Run;
            var goodput = last.Summary.HasUsableMetrics() ? GoodputOf(last.Summary) : 0;
            return new SearchedPeak(goodput > 0 ? new FoundPeak(goodput, count) : null, last);
        }
    }

    /// <summary>
    /// Replaces the share of the peak in the rate of a run that is no part of a comparison. Returns the search's last
    /// run instead if it failed, and otherwise leaves no files.
    /// </summary>
    public static async Task<(RunRequest Run, FinishedRun? Failed)> ResolveAsync(RunRequest run, SeriesHost host)
    {
        if (run.Load.Share is not { } share)
        {
            return (run, null);
        }

        using var series = new RunSeries("peak", run.Output.ResultsRoot, SeriesPurpose.FindingFailures, host);
        var (peak, last) = await FindAsync(run, run.System.Facts.Title, series);
        if (peak is null)
        {
            series.Keep(last);
            return (run, last);
        }

        var resolved = AtShare(run, share, peak);
        host.View.Note($"the peak is about {Describe(peak)}, so the rate is {Units.Rate(resolved.Load.Shape.Peak)}");
        return (resolved, null);
    }

    /// <summary>Executes a command with its rate known. Returns its exit code, or that of a failed search.</summary>
    public static async Task<int> BeforeAsync(RunRequest run, SeriesHost host, Func<RunRequest, Task<int>> execute)
    {
        var (resolved, failed) = await ResolveAsync(run, host);
        return failed is null ? await execute(resolved) : Fail(failed, host.View);
    }

    /// <summary>Prints why a search failed, and returns the exit code.</summary>
    public static int Fail(FinishedRun last, IRunView view)
    {
        var line = $"no peak was found, since {last.Summary.RunId} is {RunSeries.Describe(last.Summary)}";
        view.Done(line + "\n", Directory.Exists(last.DirectoryPath) ? last.DirectoryPath : null, line);
        return ExitCodes.Worse(last.Summary.ExitCode, ExitCodes.Void);
    }

    /// <summary>The result's arguments have the rate as a number, so that a rerun offers the same load.</summary>
    public static RunRequest AtShare(RunRequest run, PeakShare share, FoundPeak peak) =>
        RunResolver.Resolve(run.Spec.With(Flags.Rate, share.Of(peak)), run.Context);

    public static string Describe(FoundPeak peak) =>
        $"{Units.Rate(Units.RoughRate(peak.Goodput))} with {Units.Count(peak.Clients, "client")}";

    /// <summary>Returns the user's run as a short closed loop without faults.</summary>
    public static RunRequest At(RunRequest run, int clients)
    {
        var spec = run.Spec
            .Without([.. Flags.Schedule, .. Flags.OfSingleRun, .. Flags.In(Flags.OfThresholds)])
            .Without(Flags.FailoverWait, Flags.Arrival, Flags.CleanUp, LoadSettings.OperationCountFlag)
            .With(Flags.Rate, LoadShape.Max).With(Flags.Duration, MeasuredNanos)
            .With(Flags.Warmup, run.Load.IsWarmupChosen ? run.Load.WarmupNanos : RoundPlan.WarmupOf([run]));

        // Clients that the user has not chosen share the connections that a running store can spare.
        spec = run.Place.Kind == ClusterKind.Attach
            ? spec.Derive(Flags.Clients, clients) : spec.With(Flags.Clients, clients);
        var context = run.Context with { Round = RoundKinds.Search, QuietNanos = RoundPlan.QuietNanos, Argv = null };
        return new RunRequest(spec, context).WithoutReport();
    }

    private static double GoodputOf(Summary run) =>
        run.Operations.Where(each => each.Phase == PhaseNames.Measured).Sum(each => each.GoodputPerSecond);
}
