using Testbed.Evaluation;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Runs.DataSets;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>Implements <c>harness load</c>: checks the store's space, and loads or removes a data set.</summary>
internal static class DataSetExecutor
{
    /// <summary>Creates the data set that the options name, or loads the records that it still lacks.</summary>
    /// <param name="created">Is called before the first record is written.</param>
    public static async Task<DataSet> LoadAsync(
        RunRequest options, IRunView view, CancellationToken cancel, Action<DataSet>? created = null)
    {
        var run = await RunPlanner.SurveyAsync(options, cancel);
        await using var store = await run.ConnectToDataSetAsync(cancel);
        var stored = await store.ReadAsync(cancel);

        // Even the description could evict a key, so the space is checked before it is written.
        using var guard = await run.OpenGuardAsync(cancel);
        run = run.Noting(guard.Survey.Warning);
        if (run.Context.IsSingle && stored is null or { IsRemoved: true })
        {
            run = run.With(SpaceFit.FewRecords(run.Data, guard.Survey));
        }

        var workload = run.Data.Workload;
        var plan = PlanOf(run.Data, workload, stored);
        if (plan.Records > 0)
        {
            run = run.Admitting(plan, guard.Survey);
            view.Note(SpaceFit.Announce(run.Store, plan, guard.Survey));
            foreach (var note in run.Adjustments)
            {
                view.Note(note);
            }
        }

        var set = await store.CreateAsync(DataSet.Empty(workload), cancel);
        DataSetRules.RequireNotRemoved(store.Name, set);
        created?.Invoke(set);
        workload = DataSetRules.Fit(run.Data, set);
        UsageException.ThrowIf(
            workload.RecordCount != set.Records, DataSetRules.OtherCount(run.Data, set, workload), Flags.Records);
        if (set.Load.Records == set.Records)
        {
            view.Note($"data set '{store.Name}' is already loaded");
            return set;
        }

        if (workload.InsertCount < workload.RecordCount)
        {
            view.Note("a data set is loaded as a whole, so insertstart and insertcount apply only to runs");
        }

        view.Note(set.Load.Records == 0
            ? $"loading data set '{store.Name}', whose keys begin with '{set.Prefix}'"
            : $"resuming data set '{store.Name}' after {Units.Count(set.Load.Records, "record")}");
        var loader = new DataSetLoader(store, set, workload, run.Seed, view, run.MaxInFlight);
        return await loader.LoadGuardedAsync(guard, plan, cancel);
    }

    /// <summary>Removes the data set that the options name. Returns a message that describes the outcome.</summary>
    /// <param name="force">True to remove it even if a run may be using it.</param>
    public static async Task<string> RemoveAsync(
        RunRequest options, IRunView view, bool force, CancellationToken cancel)
    {
        var run = await SurveyForRemovalAsync(options, cancel);
        await using var store = await run.ConnectToDataSetAsync(cancel);
        var set = await store.ReadAsync(cancel) ?? throw new UsageException(
            $"the store has no data set '{store.Name}'; nothing was removed; if its records remain, repeat the load's "
            + "command with --remove --prefix and the ten digits with which their keys begin", Flags.DataSet);
        await RequireSpaceAsync(run, set, set.Load.Records, cancel);
        return await DataSetRemover.RemoveAsync(store, set, view, force, cancel);
    }

    /// <summary>
    /// Deletes the records that a load with these options wrote, after the store has evicted or lost their description.
    /// </summary>
    public static async Task<string> RemoveByPrefixAsync(
        RunRequest options, WorkloadSpec workload, string prefix, IRunView view, CancellationToken cancel)
    {
        prefix = prefix.TrimEnd(':') + ":";
        UsageException.ThrowIf(!DataSet.IsPrefix(prefix),
            "--prefix must be the ten hexadecimal digits with which the data set's keys begin");
        var run = await SurveyForRemovalAsync(options, cancel);
        await using var store = await run.ConnectToDataSetAsync(cancel);
        var stored = await store.ReadAsync(cancel);
        UsageException.ThrowIf(stored?.Prefix == prefix, $"data set '{store.Name}' still exists; omit --prefix");

        var set = DataSet.Empty(workload) with { Prefix = prefix };
        await RequireSpaceAsync(run, set, set.Records, cancel);
        await new DataSetRemover(store, set.KeysOf(), view).DeleteAsync(0, set.Records, cancel);
        return $"deleted the first {Units.Count(set.Records, "record")} with the prefix '{prefix}', if they existed";
    }

    private static WritePlan PlanOf(DataSettings data, WorkloadSpec workload, DataSet? stored) =>
        stored is null or { IsBeingRemoved: true } ? new WritePlan(workload, workload.RecordCount)
            : new WritePlan(DataSetRules.Fit(data, stored), stored.Records - stored.Load.Records);

    private static Task<SurveyedRun> SurveyForRemovalAsync(RunRequest options, CancellationToken cancel)
    {
        UsageException.ThrowIf(!options.System.Client.CanDelete,
            $"the {options.System.Name} client does not support deletes; add client.delete to the store description");
        return RunPlanner.SurveyAsync(options, cancel);
    }

    private static async Task RequireSpaceAsync(SurveyedRun run, DataSet set, long records, CancellationToken cancel)
    {
        using var guard = await run.OpenGuardAsync(cancel);
        guard.Survey.AdmitDeletes(records, set.KeysOf().MaxKeyBytes);
    }
}
