using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Planning.DataSets;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.DataSets;

/// <summary>
/// A run's use of a data set. The run registers as a writer before its first request. At the end it deletes the records
/// that it inserted, and tells later runs which of its writes are settled.
/// </summary>
internal sealed class DataSetRun(
    Func<CancellationToken, Task<DataSetStore>> connect, string name, DataSet set, DataSetWriter writer, long records)
{
    /// <summary>The description at the end of the run, or null if it could not be read.</summary>
    private DataSet? _latest;

    /// <summary>The facts that the checker needs. The history's header stores them.</summary>
    public SharedRecords Shared { get; } = set.SharedBy(writer, records);

    private bool WasRemoved => _latest is not null && (_latest.IsBeingRemoved || _latest.Prefix != set.Prefix);

    public static async Task<DataSetRun> BeginAsync(
        Func<CancellationToken, Task<DataSetStore>> connect, DataSet set, WorkloadSpec workload, bool writesFresh,
        TimeProvider time, CancellationToken cancel)
    {
        var writer = set.NewWriter() with
        {
            ActiveSince = time.GetUtcNow().UtcDateTime,
            After = WriterOrder.Latest(set.Writers),
            InsertsFrom = writesFresh || workload.Weights[(int)OperationType.Insert] > 0 ? workload.RecordCount : null,
        };
        await using var store = await connect(cancel);
        set = await store.UpdateAsync(set, stored => stored.With(writer), cancel);
        return new DataSetRun(connect, store.Name, set, writer, workload.RecordCount);
    }

    /// <summary>Ends the use of the data set, also after Ctrl-C, and adds notes about it to the findings.</summary>
    public async Task<RunFindings> EndAsync(RunFindings found, IRunView view)
    {
        List<string> notes = [$"data set '{name}': {set.LoadText}"];
        if (records < set.Records)
        {
            notes.Add($"the workload uses only the first {Units.Count(records, "record")} of the data set; --records sets the number");
        }

        long contested = 0;
        try
        {
            contested = found.History?.Parts.Sum(part => (long)Shared.CountContestedKeys(part)) ?? 0;
            await SignOffAsync(found, view);
        }
        catch (Exception e) when (e is AttachException or UsageException or ClusterStartException or ResultsException)
        {
            notes.Add("WARNING: the end of the run was not recorded in the store: " + e.Message);
        }

        if (WasRemoved)
        {
            return found.With(CauseKind.DataSetRemoved,
                $"data set '{name}' was removed during the run; load it again, and repeat the run");
        }

        if ((_latest ?? set).Writers.Concat(set.Writers).Any(MayHaveOverlapped))
        {
            notes.Add("another run on the data set overlapped this one, or was killed earlier; "
                + "if it overlapped, its load may have affected the measurements");
            if (contested > 0 && found.Replicas?.State is ReplicaState.Differ or ReplicaState.Unsettled)
            {
                found = found with { Replicas = ReplicaComparison.NotCompared("another run was writing the same keys") };
            }
        }

        return found with { Notes = [.. notes, .. found.Notes] };
    }

    private bool MayHaveOverlapped(DataSetWriter other) => other.Id != writer.Id
        && (!other.HasEnded || !set.Writers.Any(known => known.Id == other.Id && known.Settled == other.Settled));

    private async Task SignOffAsync(RunFindings found, IRunView view)
    {
        var beside = (found.FreshWrites?.Attempted ?? 0) + (found.KeptWrites?.Attempted ?? 0);
        var history = found.History?.Operations.Where(each => beside == 0 || each.Key < SideWrites.FirstKey);
        var writes = OwnWrites.Of(history ?? [], records);
        var isWhole = found.History is { Truncated: false }
            && found.Causes.All(cause => cause.Kind != CauseKind.GeneratorFailed);
        var ended = writer with { ActiveSince = null };
        if (isWhole)
        {
            ended = ended with { Settled = writes.Settled, SettledFrom = writes.SettledFrom };
        }

        await using var store = await connect(CancellationToken.None);
        var remover = new DataSetRemover(store, set.KeysOf(writer), view);

        // Without a whole history, the last insert is unknown. The removal of the data set then searches for it.
        if (isWhole && store.CanDelete)
        {
            await remover.DeleteAsync(records, writes.InsertsEnd, CancellationToken.None);
            await remover.DeleteAsync(SideWrites.FirstKey, SideWrites.FirstKey + beside, CancellationToken.None);
            ended = ended with { InsertsFrom = null };
        }

        _latest = await store.SignOffAsync(set, ended);
        if (WasRemoved && store.CanDelete)
        {
            // The run's writes have recreated records that the removal had already deleted.
            await remover.DeleteAsync(0, records, CancellationToken.None);
            if (_latest is { IsRemoved: true, IsInUse: false })
            {
                await store.DeleteAsync(set, CancellationToken.None);
            }
        }
    }
}

/// <summary>The traces that a run's writes leave in a data set.</summary>
/// <param name="Settled">The sequence number up to which no write of a loaded record has an unknown outcome.</param>
/// <param name="InsertsEnd">The number after that of the last record that may have been inserted.</param>
/// <param name="SettledFrom">The sequence number after the last such unknown write, or null if there is none.</param>
internal sealed record OwnWrites(long Settled, long InsertsEnd, long? SettledFrom)
{
    public static OwnWrites Of(IEnumerable<HistoryOperation> history, long records)
    {
        long last = 0;
        var firstUnknown = long.MaxValue;
        long? settledFrom = null;
        var insertsEnd = records;
        foreach (var write in history.Where(operation => operation.Kind != HistoryKind.Read))
        {
            var sequence = (long)ValueIdentity.Sequence(write.Value);
            last = Math.Max(last, sequence);
            insertsEnd = Math.Max(insertsEnd, write.Key + 1);
            if (write.Outcome == Outcome.Unknown && write.Key < records)
            {
                firstUnknown = Math.Min(firstUnknown, sequence);
                settledFrom = Math.Max(settledFrom ?? 0, sequence + 1);
            }
        }

        return new OwnWrites(Math.Min(last, firstUnknown - 1), insertsEnd, settledFrom);
    }
}
