using HdrHistogram;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Planning.DataSets;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.DataSets;

/// <summary>
/// Loads a data set in the order of its record numbers, and saves the progress in its description every second.
/// </summary>
/// <remarks>
/// A write that is not acknowledged may take effect much later, during a run. It must then be distinguishable from its
/// retry. So after any failure or interruption, the load continues from the first such record as a new writer.
/// </remarks>
internal sealed class DataSetLoader
{
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(1);

    private readonly DataSetStore _store;
    private readonly IRunView _view;
    private readonly WorkloadSpec _workload;
    private readonly ulong _seed;
    private readonly KeyFormat _keys;
    private readonly BatchPipeline _pipeline;
    private readonly RecordProgress _progress;
    private readonly LongHistogram _latencyMicros = new(long.MaxValue / 2, 3);
    private readonly long _begun;
    private readonly double _earlierSeconds;
    private readonly bool _isResumed;
    private DataSet _set;
    private long _loaded;
    private long _progressAt;

    /// <summary>The number after that of the last record that may have been sent.</summary>
    private long _sent;

    public DataSetLoader(
        DataSetStore store, DataSet set, WorkloadSpec workload, ulong seed, IRunView view, int? maxInFlight)
    {
        _store = store;
        _view = view;
        _seed = seed;
        _begun = _progressAt = Time.GetTimestamp();
        _set = set;
        _workload = workload;
        _keys = set.KeysOf();
        _loaded = set.Load.Records;
        _earlierSeconds = set.Load.Seconds;
        _isResumed = set.Load.Records > 0;
        _pipeline = new BatchPipeline(store, RequestKind.Put, RecordBytes, maxInFlight);
        _progress = new RecordProgress(view, Time, "loaded", set.Records, _loaded);
    }

    private TimeProvider Time => _store.Time;

    private TimeSpan Elapsed => Time.GetElapsedTime(_begun);

    private int RecordBytes => _keys.MaxKeyBytes + _workload.MaxValueBytes;

    /// <summary>Loads the records. Deletes them again if the store fills up or loses the description.</summary>
    public async Task<DataSet> LoadGuardedAsync(SpaceGuard guard, WritePlan plan, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var loading = LoadRestAsync(stop.Token);
        var why = await guard.WatchAsync(plan, loading, stop);
        await ((Task)loading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (why is null && loading.IsFaulted && await IsDescriptionGoneAsync())
        {
            why = "its description was removed, evicted or lost during the load";
        }

        if (why is null)
        {
            return await loading;
        }

        // Without the description nothing could find these keys again, so Ctrl-C does not stop their removal.
        _view.Note($"{why}; deleting the keys that begin with '{_set.Prefix}'");
        var end = _isResumed ? _set.Records : _sent;
        var remover = new DataSetRemover(_store, _keys, _view);
        await remover.DeleteAsync(0, end, CancellationToken.None);
        await _store.DeleteAsync(_set, CancellationToken.None);
        throw new AttachException($"data set '{_store.Name}': {why}; the load was stopped, and its records were deleted");
    }

    private async Task<bool> IsDescriptionGoneAsync()
    {
        using var limit = new CancellationTokenSource(_store.Timeout, Time);
        try
        {
            return (await _store.ReadAsync(limit.Token))?.Prefix != _set.Prefix;
        }
        catch (Exception e) when (e is OperationCanceledException or AttachException)
        {
            return false;
        }
    }

    private async Task<DataSet> LoadRestAsync(CancellationToken cancel)
    {
        while (_loaded < _set.Records)
        {
            cancel.ThrowIfCancellationRequested();
            if (await LoadAsNewWriterAsync(cancel) is { } why)
            {
                var problem = $"writes fail after {Units.Count(_loaded, "record")} ({why}); repeat the command to resume";
                await _store.PauseAsync(_progressAt, problem, cancel);
            }
        }

        return _set;
    }

    /// <summary>Loads records until a request fails. Returns the reason, or null if none failed.</summary>
    private async Task<string?> LoadAsNewWriterAsync(CancellationToken cancel)
    {
        var writer = _set.NewWriter();
        var first = _loaded;
        var saved = Elapsed;
        string? problem = null;
        await foreach (var result in _pipeline.SendAsync(Batches(writer, first), cancel))
        {
            problem = result.Problem;
            if (result.HasShrunk)
            {
                _progressAt = Time.GetTimestamp();
                _view.Note($"a batch failed ({problem}); trying {Units.Count(_pipeline.BatchRecords, "record")} per request");
            }

            if (problem is not null)
            {
                break;
            }

            _loaded += result.Records;
            _latencyMicros.RecordValue((long)result.Latency.TotalMicroseconds);
            _progressAt = Time.GetTimestamp();
            _progress.Show(_loaded);
            if (Elapsed - saved >= SaveInterval)
            {
                await SaveAsync(writer);
                saved = Elapsed;
            }
        }

        if (_loaded > first)
        {
            await SaveAsync(writer);
        }

        return problem;
    }

    private async Task SaveAsync(DataSetWriter writer)
    {
        var load = new DataSetLoad(
            _loaded, Math.Round(_earlierSeconds + Elapsed.TotalSeconds, 3),
            (int)Math.Min(_pipeline.BatchRecords, _set.Records), Math.Round(_latencyMicros.GetMean()),
            _latencyMicros.GetValueAtPercentile(50), _latencyMicros.GetValueAtPercentile(99));

        // Another command may be loading the same data set, and may be further ahead.
        _set = await _store.UpdateAsync(
            _set,
            stored => stored.With(writer with { Settled = load.Records }) with
            {
                Load = stored.Load.Records > load.Records ? stored.Load : load,
            },
            CancellationToken.None);
    }

    /// <summary>Generates the records from a number on. The value of record n has the sequence number n + 1.</summary>
    private IEnumerable<KvEntry[]> Batches(DataSetWriter writer, long first)
    {
        var rest = _workload with { InsertStart = first, InsertCount = _set.Records - first };
        var buffers = new byte[]?[_pipeline.RequestsAtOnce];
        long count = 0;
        foreach (var inserts in OperationStream.Inserts(rest, _seed).Chunk(_pipeline.BatchRecords))
        {
            Memory<byte> free = buffers[count++ % buffers.Length] ??= new byte[_pipeline.BatchRecords * RecordBytes];
            var batch = new KvEntry[inserts.Length];
            for (var i = 0; i < batch.Length; i++)
            {
                var key = free[.._keys.Write(inserts[i].Key, free.Span)];
                var value = free.Slice(key.Length, inserts[i].ValueBytes);
                var identity = RecordValue.Identity(writer.Id, inserts[i].Key + 1);
                RecordValue.Fill(value.Span, identity, RecordValue.HashKey(key.Span));
                batch[i] = new KvEntry(key, value);
                free = free[(key.Length + value.Length)..];
            }

            _sent = Math.Max(_sent, inserts[^1].Key + 1);
            yield return batch;
        }
    }
}
