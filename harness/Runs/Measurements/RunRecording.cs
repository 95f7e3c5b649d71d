using Testbed.Checker;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Runs.DataSets;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Owns the files that are written during a run: metrics, history and node samples.</summary>
internal sealed class RunRecording : IDisposable
{
    private readonly CsvAppender<NodeRow> _nodes;
    private readonly DiskGuard _disk;

    public RunRecording(
        LoadSettings load, IWorkload workload, RunDirectory directory, RunClock clock, DiskGuard disk,
        bool allowsMisses, bool hasFaults, SharedRecords? dataSet)
    {
        (DirectoryPath, Clock, _disk) = (directory, clock, disk);
        if (load.FailFast)
        {
            var watch = workload.CreateWatch(allowsMisses);
            FailFast = new FailFast(dataSet is null ? watch : new DataSetWatch(dataSet, allowsMisses, watch).Take);
        }

        var spec = workload.Spec;
        var writeShare = spec.Weights.Where((_, type) => !OperationNames.IsRead((OperationType)type)).Sum()
            / spec.Weights.Sum();
        Recorder = new RunRecorder(directory, clock.StartedUtc, () => clock.NowNanos, load.Shape.Stages, writeShare)
        {
            KeepsOperations = hasFaults,
            IsClosedLoop = !load.Shape.IsPaced,
        };
        var scans = spec.ScanProportion > 0
            ? new ScanSetup(spec.OrderedKeys, spec.ZeroPadding, load.Generators) : null;
        History = new HistoryWriter(directory.HistoryPath, FailFast, spec.HasTransactions, dataSet, scans);
        _nodes = new CsvAppender<NodeRow>(directory.NodesPath);
        Recorder.SetPhase(PhaseNames.Load, 0);
        Recorder.Start();
        if (clock.IsReal)
        {
            Recorder.StartHeartbeat();
        }
    }

    public RunDirectory DirectoryPath { get; }

    public RunClock Clock { get; }

    public RunRecorder Recorder { get; }

    public HistoryWriter History { get; }

    /// <summary>Checks the history as it is written. Null without <c>--fail-fast</c>.</summary>
    public FailFast? FailFast { get; }

    public void Add(IReadOnlyList<NodeRow> sample) => _disk.Try(() =>
    {
        foreach (var row in sample)
        {
            _nodes.Append(row);
        }

        _nodes.Flush();
    });

    /// <summary>Completes the files, once the load has ended.</summary>
    public RunMetrics Finish()
    {
        _disk.Try(_nodes.Complete);
        _disk.Try(History.Complete);
        return Recorder.Finish(Clock.NowNanos);
    }

    public void Dispose()
    {
        _nodes.Dispose();
        History.Dispose();
        Recorder.Dispose();
        FailFast?.Dispose();
    }
}
