using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Runs;
using Testbed.Workloads;
using static System.FormattableString;

namespace Testbed.Harness.Series;

/// <summary>
/// Loads the records of a series into running stores once, so that all its runs meet a store of the same size. Runs
/// share a data set if their records have the same number, names and sizes.
/// </summary>
/// <param name="runs">One run of each configuration in the series.</param>
internal sealed class SeriesRecords(IReadOnlyList<RunRequest> runs, RunSeries series) : IAsyncDisposable
{
    private readonly List<string> _layouts = [];

    /// <summary>The options that reach each loaded data set, by the prefix of its keys.</summary>
    private readonly Dictionary<string, RunRequest> _loaded = [];

    /// <summary>Says how the runs get their records. Returns nothing if the series loads no running store.</summary>
    public static IEnumerable<string> Plan(IReadOnlyList<RunRequest> runs) => runs.Where(NeedsRecords)
        .Select(run => WhyNotShared(run, runs) is { } why
            ? $"each run loads records of its own{(Removes(run) ? " and deletes them" : "")}, because {why}"
            : "the records are loaded once, and " + (Removes(run) ? "removed at the end" : "stay in the store as a data set"))
        .Distinct();

    public async Task LoadAsync()
    {
        foreach (var line in Plan(runs))
        {
            series.View.Note(line);
        }

        // A client setting may select another database, so each variant is tried. A loaded data set is left as it is.
        var loads = runs.Where(run => NeedsRecords(run) && WhyNotShared(run, runs) is null).Select(Supply)
            .OrderByDescending(run => run.Load.Clients)
            .DistinctBy(run => (run.Data.DataSet, run.System.Source.Path,
                string.Join(',', run.Store.AttachTo), string.Join(',', run.Store.ClientSettings)));
        foreach (var run in loads)
        {
            // The data set is noted before its records, so that an interrupted load is removed too.
            var isNew = false;
            var set = await DataSetExecutor.LoadAsync(
                run, series.View, series.Cancel, created => isNew = _loaded.TryAdd(created.Prefix, run));
            if (isNew)
            {
                series.View.Note($"{run.System.Name}: {set.LoadText}");
            }
        }
    }

    /// <summary>
    /// Makes a run use the loaded records. Its saved arguments do not name them, so that it can be repeated after they
    /// are removed.
    /// </summary>
    public RunRequest Supply(RunRequest run)
    {
        if (!NeedsRecords(run) || WhyNotShared(run, runs) is not null)
        {
            return run;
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
    /// Removes the data sets unless the user keeps them, even after an interruption. Call this before the
    /// report, after which a terminal shows no more notes.
    /// </summary>
    public async Task CleanUpAsync()
    {
        foreach (var run in _loaded.Values.Where(run => run.Data.CleansUp))
        {
            try
            {
                series.View.Note(await DataSetExecutor
                    .RemoveAsync(run, series.View, force: false, CancellationToken.None));
            }
            catch (Exception e) when (e is UsageException or AttachException)
            {
                series.View.Note($"data set '{run.Data.DataSet}' was not removed: {e.Message}");
            }
        }

        _loaded.Clear();
    }

    private static bool Removes(RunRequest run) => run.Data.CleansUp && run.System.Client.CanDelete;

    private static bool NeedsRecords(RunRequest run) => run is { Place.Kind: ClusterKind.Attach, Data.DataSet: null };

    private static string? WhyNotShared(RunRequest run, IReadOnlyList<RunRequest> all)
    {
        if (all.Any(each => each.Faults.AreAsked))
        {
            return "a fault may destroy records that later runs would need";
        }

        if (run.Store.Promises.AllowsMisses)
        {
            return "a cache may evict them";
        }

        var workload = WorkloadOf(run);
        return DataSetRules.WhyNot(workload) is null && workload.InsertCount == workload.RecordCount ? null
            : $"workload {workload.Name} cannot share them";
    }

    private static WorkloadSpec WorkloadOf(RunRequest run) =>
        run.Data.Workload;
}
