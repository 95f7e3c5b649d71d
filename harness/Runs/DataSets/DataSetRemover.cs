using System.Text;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Planning.DataSets;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.DataSets;

/// <summary>Deletes records of a data set by their exact names, so that no other key is affected.</summary>
internal sealed class DataSetRemover(DataSetStore store, KeyFormat keys, IRunView view)
{
    /// <summary>
    /// The number of consecutive absent records that ends the search for those of a killed load or run. It exceeds the
    /// number of records that can be in flight.
    /// </summary>
    private const int MaxGap = 5000;

    private const int ReadsAtOnce = 64;

    /// <summary>Removes a data set with its description. Returns a message that describes the outcome.</summary>
    /// <param name="force">True to remove it even if a run may be using it.</param>
    public static async Task<string> RemoveAsync(
        DataSetStore store, DataSet set, IRunView view, bool force, CancellationToken cancel)
    {
        try
        {
            set = await store.BeginRemovalAsync(set, RequireUnused, cancel);
        }
        catch (AttachException e)
        {
            // A full store accepts only deletes. No run may find a description whose records are partly gone.
            await store.DeleteAsync(set, cancel);
            view.Note($"{e.Message}; its description was deleted first, so an interruption leaves keys that begin with '{set.Prefix}'");
        }

        foreach (var writer in set.Writers)
        {
            if (writer.InsertsFrom is { } first)
            {
                var inserts = new DataSetRemover(store, set.KeysOf(writer), view);
                var last = await inserts.FindEndAsync(first, long.MaxValue, cancel);
                await inserts.DeleteAsync(first, last, cancel);
                last = await inserts.FindEndAsync(SideWrites.FirstKey, long.MaxValue, cancel);
                await inserts.DeleteAsync(SideWrites.FirstKey, last, cancel);
            }
        }

        var records = new DataSetRemover(store, set.KeysOf(), view);
        var end = await records.FindEndAsync(set.Load.Records, set.Records, cancel);
        await records.DeleteAsync(0, end, cancel);
        var removed = $"removed data set '{store.Name}' with its {Units.Count(end, "record")}";
        if (set is { IsBeingRemoved: true, IsInUse: true })
        {
            // Without the description, a run that is still active would blame the store for the missing records.
            set = await store.UpdateAsync(set, stored => stored with { IsRemoved = true }, cancel);
            if (set.IsInUse)
            {
                return removed + $"; the key '{store.KeyText}' stays to tell the run that uses it, which will delete it; "
                    + "if that run was killed, you can delete the key, or leave it for the next load";
            }
        }

        await store.DeleteAsync(set, cancel);
        return removed;

        void RequireUnused(DataSet stored) => UsageException.ThrowIf(
            !force && !stored.IsBeingRemoved && stored.IsInUse,
            $"a run is using data set '{store.Name}'; wait until it ends, or add --force if it was killed");
    }

    /// <summary>
    /// Deletes a range of records, excluding its end. The last record goes first, so that an interruption leaves no gap
    /// that would hide the remaining ones.
    /// </summary>
    public async Task DeleteAsync(long first, long end, CancellationToken cancel)
    {
        var pipeline = new BatchPipeline(store, RequestKind.Delete, keys.MaxKeyBytes);
        var progress = new RecordProgress(view, store.Time, "deleted", end - first);
        var progressAt = store.Time.GetTimestamp();
        long deleted = 0;
        while (deleted < end - first)
        {
            cancel.ThrowIfCancellationRequested();
            var batches = Enumerable.Sequence(end - deleted - 1, first, -1)
                .Select(record => new KvEntry(NameOf(record), default)).Chunk(pipeline.BatchRecords);
            await foreach (var result in pipeline.SendAsync(batches, cancel))
            {
                if (result.Problem is { } why)
                {
                    await store.PauseAsync(progressAt, $"deletes fail ({why})", cancel);
                    break;
                }

                deleted += result.Records;
                progressAt = store.Time.GetTimestamp();
                progress.Show(deleted);
            }
        }
    }

    /// <summary>Returns the number after that of the last record that exists in a range.</summary>
    private async Task<long> FindEndAsync(long first, long limit, CancellationToken cancel)
    {
        var end = first;
        for (var next = first; next < Math.Min(limit, end + MaxGap); next += ReadsAtOnce)
        {
            var reads = Enumerable.Sequence(next, next + ReadsAtOnce - 1, 1)
                .Select(record => store.GetAsync(NameOf(record), cancel));
            var results = await Task.WhenAll(reads);
            if (Array.FindLastIndex(results, result => result.Outcome == Outcome.Ok) is >= 0 and var last)
            {
                end = next + last + 1;
            }
        }

        return end;
    }

    private byte[] NameOf(long record) => Encoding.ASCII.GetBytes(keys.Text(record));
}
