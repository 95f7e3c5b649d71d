using Testbed.Harness.Load;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Results;

namespace Testbed.Benchmarks.Support;

/// <summary>
/// Records a load as a run does: metrics, histograms and history, in a directory that goes with it.
/// </summary>
internal sealed class RecordedLoad : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("testbed-load-");
    private readonly RunRecorder _recorder;
    private readonly HistoryWriter _history;

    public RecordedLoad()
    {
        var begun = DateTimeOffset.UtcNow;
        var run = RunDirectory.Create(_directory.FullName, begun, "none", "b", "none");
        _recorder = new RunRecorder(run, begun, () => Clock.NowNanos);
        _history = new HistoryWriter(run.HistoryPath);
        _recorder.SetPhase(PhaseNames.Steady, 0);
        _recorder.Start();
        Sink = new RecorderSink(_recorder.CreateWorker(), _history);
    }

    public RunClock Clock { get; } = new(TimeProvider.System);

    /// <summary>Where the load generator reports.</summary>
    public IOperationSink Sink { get; }

    /// <summary>Writes what is still in memory; the load has ended.</summary>
    public void Finish()
    {
        _history.Complete();
        _recorder.Finish(Clock.NowNanos);
    }

    public void Dispose()
    {
        _history.Dispose();
        _recorder.Dispose();
        _directory.Delete(recursive: true);
    }
}
