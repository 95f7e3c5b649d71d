using System.Diagnostics;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Notes when the lines of a run's logs appear. That puts them on the clock of the faults, whatever timestamps a store
/// writes.
/// </summary>
/// <param name="screen">Null for a run beside others, which shows nothing.</param>
internal sealed class HuntView(IRunView? screen) : IRunView
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ManualResetEventSlim _stop = new();

    // Times are seconds on the clock above. Only the thread uses the logs, until it is stopped.
    private readonly Dictionary<string, (long Bytes, List<double> Times)> _logs = [];
    private double _measuredFrom = double.PositiveInfinity;
    private double _lastStatus;
    private Thread? _following;

    public void RunBegins(RunDirectory directory, ulong seed)
    {
        // On a busy machine, the pool that generates the load would look seconds too late.
        _following = new Thread(() => Follow(directory.LogDirectory)) { IsBackground = true, Name = "testbed logs" };
        _following.Start();
        screen?.RunBegins(directory, seed);
    }

    public void Phase(string name) => screen?.Phase(name);

    public void Status(LiveStatus status)
    {
        _lastStatus = _clock.Elapsed.TotalSeconds;
        _measuredFrom = Math.Min(_measuredFrom, _lastStatus - status.Seconds ?? double.PositiveInfinity);
        screen?.Status(status);
    }

    /// <summary>To be called when the run has ended, before its lines are asked for.</summary>
    public void Stop()
    {
        _stop.Set();
        _following?.Join();
    }

    /// <summary>When a line was there; null: before the measured time; infinite: only after the run.</summary>
    public double? SecondsOf(string file, int line)
    {
        if (!_logs.TryGetValue(file, out var log) || line >= log.Times.Count || log.Times[line] > _lastStatus)
        {
            return double.PositiveInfinity;
        }

        return log.Times[line] < _measuredFrom ? null : log.Times[line] - _measuredFrom;
    }

    /// <summary>What the nodes logged from the beginning of the measured time on, in a finished run's logs.</summary>
    public IEnumerable<string> LinesUnderLoad(string directory, double untilSeconds) =>
        from file in _logs.Keys
        from line in LogFile.Lines(Path.Combine(directory, file)).Index()
        where SecondsOf(file, line.Index) is >= 0 and var seconds && seconds <= untilSeconds
        select line.Item;

    public void FaultEvent(double seconds, string text) => screen?.FaultEvent(seconds, text);

    public void Note(string text) => screen?.Note(text);

    public void Detail(string text) => screen?.Detail(text);

    public void Done(string summary, string? path, string? line = null)
    {
    }

    public ValueTask DisposeAsync()
    {
        Stop();
        return ValueTask.CompletedTask;
    }

    private void Follow(string directory)
    {
        while (!_stop.Wait(Poll))
        {
            try
            {
                Array.ForEach(Directory.Exists(directory) ? new DirectoryInfo(directory).GetFiles("n*.log") : [], Read);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // At the end of a run, logs are replaced by copies without secrets.
            }
        }
    }

    private void Read(FileInfo file)
    {
        var (bytes, times) = _logs.GetValueOrDefault(file.Name, (0, []));
        if (file.Length <= bytes)
        {
            return;
        }

        var now = _clock.Elapsed.TotalSeconds;
        using var log = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        log.Position = bytes;
        for (int next; log.Position < file.Length && (next = log.ReadByte()) >= 0;)
        {
            if (next == '\n')
            {
                times.Add(now);
            }
        }

        _logs[file.Name] = (log.Position, times);
    }
}
