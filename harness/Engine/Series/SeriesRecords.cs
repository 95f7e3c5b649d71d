using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.DataSets;
using Testbed.Harness.Runs.Specs;
using Testbed.Workloads;
using static System.FormattableString;

namespace Testbed.Harness.Series;

/// <summary>
/// Loads the records of a series into running stores once, so that all its runs meet a store of the same size. Runs
/// share a data set if their records have the same number, names and sizes.
/// </summary>
/// <param name="runs">One run of each configuration in the series.</param>
internal sealed class SeriesRecords(IReadOnlyList<RunOptions> runs, RunSeries series) : IAsyncDisposable
{
    private readonly List<string> _layouts = [];

    /// <summary>The options that reach each loaded data set, by the prefix of its keys.</summary>
    private readonly Dictionary<string, RunOptions> _loaded = [];

    /// <summary>Says how the runs get their records. Returns nothing if the series loads no running store.</summary>
    public static IEnumerable<string> Plan(IReadOnlyList<RunOptions> runs) => runs.Where(NeedsRecords)
        .Select(run => WhyNotShared(run, runs) is { } why
            ? $"each run loads records of its own{(run.System.Client.CanDelete ? " and deletes them" : "")}, because {why}"
            : "the records are loaded once, and " + (run.CleansUp ? "removed at the end"
                : "stay in the store as a data set; --clean-up removes them at the end"))
        .Distinct();

    public async Task LoadAsync()
    {
        foreach (var line in Plan(runs))
        {
            series.View.Note(line);
        }

        // A client setting may select another database, so each variant is tried. A loaded data set is left as it is.
        var loads = runs.Where(run => NeedsRecords(run) && WhyNotShared(run, runs) is null).Select(Supply)
            .OrderByDescending(run => run.Clients)
            .DistinctBy(run => (run.DataSet, run.System.File?.Path,
                string.Join(',', run.AttachTo), string.Join(',', run.ClientSettings)));
        foreach (var run in loads)
        {
            var set = await DataSetLoader.LoadAsync(run, series.View, series.Cancel);
            if (_loaded.TryAdd(set.Prefix, run))
            {
                series.View.Note($"{run.Strategy}: {set.LoadText}");
            }
        }
    }

    /// <summary>
    /// Makes a run use the loaded records. Its saved arguments do not name them, so that it can be repeated after they
    /// are removed.
    /// </summary>
    public RunOptions Supply(RunOptions run)
    {
        if (!NeedsRecords(run))
        {
            return run;
        }

        if (WhyNotShared(run, runs) is not null)
        {
            return run.System.Client.CanDelete ? run.With(run.Spec.Derive(Flags.CleanUp, true)) : run;
        }

        var workload = WorkloadOf(run);
        var layout = Invariant($"{workload.RecordCount} ")
            + string.Join(' ', workload.Properties.Where(property => DataSetRules.IsOfLayout(property.Key)));
        if (!_layouts.Contains(layout))
        {
            _layouts.Add(layout);
        }

        // A resumed sweep has the same directory, and so finds its records again.
        var name = Invariant($"{Path.GetFileName(series.DirectoryPath)}-{_layouts.IndexOf(layout) + 1}");
        return run.With(run.Spec.Derive(Flags.DataSet, name));
    }

    public ValueTask DisposeAsync() => new(CleanUpAsync());

    /// <summary>
    /// Removes the data sets if the user asked for that, even after an interruption. Call this before the report,
    /// after which a terminal shows no more notes.
    /// </summary>
    public async Task CleanUpAsync()
    {
        foreach (var run in _loaded.Values.Where(run => run.CleansUp))
        {
            try
            {
                series.View.Note(await DataSetRemover
                    .RemoveAsync(run, series.View, force: false, CancellationToken.None));
            }
            catch (Exception e) when (e is UsageException or AttachException)
            {
                series.View.Note($"data set '{run.DataSet}' was not removed: {e.Message}");
            }
        }

        _loaded.Clear();
    }

    private static bool NeedsRecords(RunOptions run) => run is { Kind: ClusterKind.Attach, DataSet: null };

    private static string? WhyNotShared(RunOptions run, IReadOnlyList<RunOptions> all)
    {
        if (all.Any(each => !each.Faults.IsEmpty))
        {
            return "a fault may destroy records that later runs would need";
        }

        if (run.Promises.AllowsMisses)
        {
            return "a cache may evict them";
        }

        var workload = WorkloadOf(run);
        return DataSetRules.WhyNot(workload) is null && workload.InsertCount == workload.RecordCount ? null
            : $"workload {workload.Name} cannot share them";
    }

    private static WorkloadSpec WorkloadOf(RunOptions run) =>
        WorkloadChoice.Resolve(run, run.Context.DirectoryPath).Spec;
}
