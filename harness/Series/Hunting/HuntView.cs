using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Records when each line of a run's logs appears. This puts log lines and faults on the same timeline, regardless of
/// the store's own timestamps.
/// </summary>
/// <param name="screen">The view that displays progress, or null for a parallel run, which displays nothing.</param>
internal sealed class HuntView(IRunView? screen, TimeProvider time) : IRunView
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly long _begun = time.GetTimestamp();
    private readonly ManualResetEventSlim _stop = new();

    // Times are in seconds since _begun. Only the polling thread accesses _logs until it has stopped.
    private readonly Dictionary<string, (long Bytes, List<double> Times)> _logs = [];
    private double _measuredFrom = double.PositiveInfinity;
    private double _lastStatus;
    private Thread? _following;

    public void RunBegins(RunDirectory directory, ulong seed)
    {
        // Use a dedicated thread. On a busy machine, the load can delay the thread pool by seconds.
        _following = new Thread(() => Follow(directory.LogDirectory)) { IsBackground = true, Name = "testbed logs" };
        _following.Start();
        screen?.RunBegins(directory, seed);
    }

    public void Phase(string name) => screen?.Phase(name);

    public void Status(LiveStatus status)
    {
        _lastStatus = time.GetElapsedTime(_begun).TotalSeconds;
        _measuredFrom = Math.Min(_measuredFrom, _lastStatus - status.Seconds ?? double.PositiveInfinity);
        screen?.Status(status);
    }

    /// <summary>Stops following the logs. Call it after the run has ended and before querying any lines.</summary>
    public void Stop()
    {
        _stop.Set();
        _following?.Join();
    }

    /// <summary>
    /// Returns the time at which a line appeared, in seconds since the measurement began. Returns null for an earlier
    /// line, and infinity for a line first seen after the run.
    /// </summary>
    public double? SecondsOf(string file, int line)
    {
        if (!_logs.TryGetValue(file, out var log) || line >= log.Times.Count || log.Times[line] > _lastStatus)
        {
            return double.PositiveInfinity;
        }

        return log.Times[line] < _measuredFrom ? null : log.Times[line] - _measuredFrom;
    }

    /// <summary>
    /// Returns the log lines of a finished run between the start of the measurement and the given time.
    /// </summary>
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
                // A log can be briefly unavailable at the end of a run, while it is replaced by a copy with secrets
                // redacted.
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

        var now = time.GetElapsedTime(_begun).TotalSeconds;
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
