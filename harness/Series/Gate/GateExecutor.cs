using Testbed.Evaluation;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Runs;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Stores;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// Implements <c>harness gate</c>. Compares the cost counters first, then alternates runs of both builds until the
/// result is conclusive or the budget is spent.
/// </summary>
internal static class GateExecutor
{
    /// <summary>Runs the gate and returns the exit code.</summary>
    public static Task<int> ExecuteAsync(GateOptions options, IRunView view, CancellationToken cancel) =>
        ExecuteAsync(options, new SeriesHost(view, cancel));

    internal static async Task<int> ExecuteAsync(GateOptions options, SeriesHost host)
    {
        using var series = new RunSeries("gate", options.Run.Output.ResultsRoot, SeriesPurpose.Measuring, host);
        var view = host.View;
        var directory = series.DirectoryPath;
        await using Builds builds = options.Run.System.File is { } store
            ? new StoreBuilds(store, Environment.CurrentDirectory, directory, view.Note)
            {
                Force = options.Force, AreImages = options.ComparesImages,
            }
            : new NodeBuilds(Environment.CurrentDirectory, Path.Combine(UserDirectories.Cache, "nodes"), view.Note);
        var findings = !options.AsksForRuns && await builds
            .FindSameAsync(options.Baseline, options.Candidate, host.Cancel) is { } same
                ? Same(options, same.Baseline, same.Candidate)
                : await CompareAsync(options, builds, series);
        var text = GateReport.Write(findings, directory, view.Width, view.Painter);
        if (options.SummaryFile is { } summary)
        {
            GateReport.AppendTo(summary, findings);
        }

        view.Done(text, directory, GateReport.Headline(findings));
        return findings.Verdict switch
        {
            GateVerdict.Passed => ExitCodes.Ok,
            GateVerdict.Regression or GateVerdict.Missed => ExitCodes.Missed,
            GateVerdict.Invalid => ExitCodes.Invalid,
            GateVerdict.Undecided => ExitCodes.Undecided,
            _ => ExitCodes.Void,
        };
    }

    /// <summary>
    /// Returns a passing result for identical sources of the nodes and their client. Both sides use the same harness,
    /// so nothing else can differ.
    /// </summary>
    private static GateResult Same(GateOptions options, GateBuild baseline, GateBuild candidate) =>
        Begin(options, baseline, candidate, hasOwnClients: true) with
        {
            Reason = "the nodes' source files are unchanged, and harness changes affect both sides equally",
            NotCounted = "nothing was built",
        };

    private static GateResult Begin(
        GateOptions options, GateBuild baseline, GateBuild candidate, bool hasOwnClients) => new()
    {
        Verdict = GateVerdict.Passed,
        Store = options.Run.System.Facts.Title,
        Setting = $"{options.Run.Store.Nodes} node{(options.Run.Store.Nodes == 1 ? "" : "s")}, durability {options.Run.Store.Level.Word()}",
        Baseline = baseline,
        Candidate = candidate,
        Series = new GateSeries(options.Allowed)
        {
            Margins = options.AllowedCosts, Thresholds = options.Run.Thresholds.All, HasOwnClients = hasOwnClients,
        },
        Unmeasured = [.. SharedParts(options.Run.System, hasOwnClients)],
        Allowed = options.Allowed,
        BudgetSeconds = options.BudgetNanos / 1e9,
        Seconds = 0,
    };

    /// <summary>
    /// Lists the code and files shared by the baseline and the candidate. The gate cannot detect regressions in them.
    /// </summary>
    private static IEnumerable<string> SharedParts(SystemDescription system, bool hasOwnClients)
    {
        if (!hasOwnClients && system is { BuiltIn: not null } or { File.Build.Client: not null })
        {
            var encodes = system.Facts.Redundancy == Redundancy.ErasureCoding;
            yield return $"the speed of each build's own client{(encodes ? ", which encodes the values" : "")} (a given program has none beside it)";
        }

        foreach (var path in system.File is { } store ? StoreBuilds.SharedPaths(store) : [])
        {
            yield return $"changes to {path} (both sides share it)";
        }
    }

    private static async Task<GateResult> CompareAsync(GateOptions options, Builds builds, RunSeries series)
    {
        var (baseline, candidate) = await builds.FindAsync(options.Baseline, options.Candidate, series.Cancel);
        if (options.Run.System.BuiltIn is not null && !options.Force)
        {
            NodeBuild.RequireSameKind(baseline.Program, candidate.Program);
        }

        baseline = baseline with { Digest = baseline.Digest ?? await DigestAsync(baseline) };
        candidate = candidate with { Digest = candidate.Digest ?? await DigestAsync(candidate) };
        series.StartBudget(options.BudgetNanos);
        var hasOwnClients =
            new[] { baseline, candidate }.All(build => options.RunOf(build).System.ProgramWithClient is not null);
        var findings = Begin(options, baseline, candidate, hasOwnClients);
        findings = options.Run.System.BuiltIn is not null ? await CountAsync(findings, options, series)
            : findings with { NotCounted = "only the built-in stores have them" };
        if (findings.Verdict == GateVerdict.Passed)
        {
            findings = await MakeRunsAsync(options, findings, series);
        }

        findings = findings with { Seconds = series.Elapsed.TotalSeconds, VoidRuns = series.Uncounted.Count };

        // Another job on this machine may have built to the same path or tag. A wrong answer stands regardless.
        foreach (var (build, side) in new[] { baseline, candidate }.Zip(GateOptions.Sides))
        {
            if (findings.Verdict != GateVerdict.Invalid && await DigestAsync(build) != build.Digest)
            {
                var reason = $"the {side}, {build.Name}, was replaced while the gate ran; give the gate a copy of its own";
                return findings with { Verdict = GateVerdict.Void, Reason = reason, Cause = null };
            }
        }

        return findings;

        async Task<string?> DigestAsync(GateBuild build) =>
            await series.Host.PullImageAsync(options.RunOf(build)) ?? ProgramFiles.DigestOf(build.Program);
    }

    /// <summary>Only the baseline's peak sets a rate, so that a slow candidate does not get an easier test.</summary>
    private static async Task<GateResult> MakeRunsAsync(GateOptions options, GateResult findings, RunSeries series)
    {
        if (options.Run.Load.Share is { } share)
        {
            var (peak, last) = await PeakSearch.FindAsync(options.RunOf(findings.Baseline), "the baseline", series);
            series.Cancel.ThrowIfCancellationRequested();
            if (peak is null)
            {
                var reason = $"the baseline's peak was not found, since its run is {RunSeries.Describe(last.Summary)}";
                return findings with { Verdict = GateVerdict.Void, Reason = reason };
            }

            var rate = share.Of(peak);
            var spec = options.Run.Spec.With(Flags.Rate, rate);
            spec = options.Run.Load.IsMaxLagChosen ? spec : spec.With(Flags.MaxLag, ComparedKills.MaxLagNanos);
            options = options with { Run = options.Run.With(spec), IsInRealTime = true };
            series.View.Note($"the baseline's peak is about {PeakSearch.Describe(peak)}, so the rate is {Units.Rate(rate.Peak)}");
            findings = findings with
            {
                Setting = $"{findings.Setting}, {Units.Rate(rate.Peak)} ({Units.Three(share.Percent)} % of the baseline's peak)",
            };
        }

        return await new GateRuns(options, findings, series).MakeAsync();
    }

    /// <summary>
    /// Compares the counters of both builds. A verdict of Passed means that the gate continues with the runs.
    /// </summary>
    private static async Task<GateResult> CountAsync(GateResult findings, GateOptions options, RunSeries series)
    {
        series.View.Note("measuring per-operation costs");
        var baseline = await CostProbe.CountAsync(findings.Baseline, [], series.Time, series.Cancel);
        var candidate =
            await CostProbe.CountAsync(findings.Candidate, options.TestCandidate, series.Time, series.Cancel);

        // A baseline that fails does not stop the gate, since the candidate may be the fix for it.
        if (candidate.HasFailed)
        {
            return findings with
            {
                Verdict = GateVerdict.Void,
                Reason = $"the candidate {candidate.Problem}",
                NotCounted = candidate.Problem,
            };
        }

        if (baseline.Sheet is not { } before || candidate.Sheet is not { } now)
        {
            return findings with { NotCounted = baseline.Problem ?? candidate.Problem };
        }

        var costs = CostComparison.Compare(before, now, options.AllowedCosts);
        return findings with
        {
            Verdict = costs.Any(change => change.IsWorse) ? GateVerdict.Regression : GateVerdict.Passed,
            Baseline = findings.Baseline with { Version = before.Source },
            Candidate = findings.Candidate with { Version = now.Source },
            Counted = now,
            Costs = costs,
        };
    }
}
