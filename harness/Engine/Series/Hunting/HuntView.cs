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
    private readonly Dictionary<string, (long Bytes, List<double?> Seconds)> _logs = [];
    private string? _directory;

    public void RunBegins(RunDirectory directory, ulong seed)
    {
        _directory = directory.LogDirectory;
        screen?.RunBegins(directory, seed);
    }

    public void Phase(string name) => screen?.Phase(name);

    public void Status(LiveStatus status)
    {
        screen?.Status(status);
        var files = Directory.Exists(_directory) ? new DirectoryInfo(_directory).GetFiles("n*.log") : [];
        foreach (var file in files)
        {
            var (bytes, seconds) = _logs.GetValueOrDefault(file.Name, (0, []));
            using var log = new FileStream(file.FullName, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            log.Position = bytes;
            for (int next; log.Position < file.Length && (next = log.ReadByte()) >= 0;)
            {
                if (next == '\n')
                {
                    seconds.Add(status.Seconds);
                }
            }

            _logs[file.Name] = (log.Position, seconds);
        }
    }

    /// <summary>When a line was there; null: before the measured time; infinite: only after the run.</summary>
    public double? SecondsOf(string file, int line) =>
        _logs.TryGetValue(file, out var log) && line < log.Seconds.Count ? log.Seconds[line] : double.PositiveInfinity;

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

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
