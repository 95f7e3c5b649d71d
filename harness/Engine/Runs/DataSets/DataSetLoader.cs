using System.Diagnostics;
using HdrHistogram;
using Testbed.Client;
using Testbed.Harness.Runs.Specs;
using Testbed.Operations;
using Testbed.Reports;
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
    private readonly WorkloadSpec _workload;
    private readonly KeyFormat _keys;
    private readonly BatchPipeline _pipeline;
    private readonly RecordProgress _progress;
    private readonly LongHistogram _latencyMicros = new(long.MaxValue / 2, 3);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Stopwatch _sinceProgress = Stopwatch.StartNew();
    private readonly double _earlierSeconds;
    private DataSet _set;
    private long _loaded;

    private DataSetLoader(DataSetStore store, DataSet set, WorkloadSpec workload, IRunView view)
    {
        _store = store;
        _set = set;
        _workload = workload;
        _keys = set.KeysOf();
        _loaded = set.Load.Records;
        _earlierSeconds = set.Load.Seconds;
        _pipeline = new BatchPipeline(store, RequestKind.Put, RecordBytes);
        _progress = new RecordProgress(view, "loaded", set.Records, _loaded);
    }

    private int RecordBytes => _keys.MaxKeyBytes + _workload.MaxValueBytes;

    /// <summary>Creates the data set that the options name, or loads the records that it still lacks.</summary>
    public static async Task<DataSet> LoadAsync(RunOptions options, IRunView view, CancellationToken cancel)
    {
        await using var store = await DataSetStore.ConnectAsync(options, cancel).ConfigureAwait(false);
        var workload = WorkloadChoice.Resolve(options, Environment.CurrentDirectory).Spec;
        var set = await store.CreateAsync(DataSet.Empty(workload), cancel).ConfigureAwait(false);
        DataSetRules.RequireNotRemoved(store.Name, set);
        workload = DataSetRules.Fit(options, set);
        UsageException.ThrowIf(
            workload.RecordCount != set.Records, DataSetRules.OtherCount(options, set, workload), Flags.Records);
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
        return await new DataSetLoader(store, set, workload, view).LoadRestAsync(cancel).ConfigureAwait(false);
    }

    private async Task<DataSet> LoadRestAsync(CancellationToken cancel)
    {
        while (_loaded < _set.Records)
        {
            cancel.ThrowIfCancellationRequested();
            if (await LoadAsNewWriterAsync(cancel).ConfigureAwait(false) is { } why)
            {
                var problem = $"writes fail after {Units.Count(_loaded, "record")} ({why}); repeat the command to resume";
                await _store.PauseAsync(_sinceProgress, problem, cancel).ConfigureAwait(false);
            }
        }

        return _set;
    }

    /// <summary>Loads records until a request fails. Returns the reason, or null if none failed.</summary>
    private async Task<string?> LoadAsNewWriterAsync(CancellationToken cancel)
    {
        var writer = _set.NewWriter();
        var first = _loaded;
        var saved = _clock.Elapsed;
        string? problem = null;
        await foreach (var result in _pipeline.SendAsync(Batches(writer, first), cancel).ConfigureAwait(false))
        {
            problem = result.Problem;
            if (problem is not null)
            {
                break;
            }

            _loaded += result.Records;
            _latencyMicros.RecordValue((long)result.Latency.TotalMicroseconds);
            _sinceProgress.Restart();
            _progress.Show(_loaded);
            if (_clock.Elapsed - saved >= SaveInterval)
            {
                await SaveAsync(writer).ConfigureAwait(false);
                saved = _clock.Elapsed;
            }
        }

        if (_loaded > first)
        {
            await SaveAsync(writer).ConfigureAwait(false);
        }

        return problem;
    }

    private async Task SaveAsync(DataSetWriter writer)
    {
        var load = new DataSetLoad(
            _loaded, Math.Round(_earlierSeconds + _clock.Elapsed.TotalSeconds, 3),
            (int)Math.Min(_pipeline.BatchRecords, _set.Records), Math.Round(_latencyMicros.GetMean()),
            _latencyMicros.GetValueAtPercentile(50), _latencyMicros.GetValueAtPercentile(99));

        // Another command may be loading the same data set, and may be further ahead.
        _set = await _store.UpdateAsync(
            _set,
            stored => stored.With(writer with { Settled = load.Records }) with
            {
                Load = stored.Load.Records > load.Records ? stored.Load : load,
            },
            CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Generates the records from a number on. The value of record n has the sequence number n + 1.</summary>
    private IEnumerable<KvEntry[]> Batches(DataSetWriter writer, long first)
    {
        var rest = _workload with { InsertStart = first, InsertCount = _set.Records - first };
        var buffers = new byte[]?[_pipeline.RequestsAtOnce];
        long count = 0;
        foreach (var inserts in OperationStream.Inserts(rest, _store.Options.Seed).Chunk(_pipeline.BatchRecords))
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

            yield return batch;
        }
    }
}
