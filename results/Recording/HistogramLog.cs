using System.Globalization;
using System.Text;
using HdrHistogram;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The latencies of the answered operations of one type in one phase.</summary>
/// <param name="Time">The time from the phase's first start to its last end.</param>
internal sealed record PhaseAnswers(string Operation, string Phase, Period Time, LongHistogram Latency);

/// <summary>
/// Writes <c>histograms.hlog</c> in HdrHistogram's log format 1.3 with V2 encoding. Each second has one line per
/// operation and outcome, tagged like <c>Tag=read.ok</c>, and an untagged line for all answered operations, which tools
/// read by default. Each phase has one line per operation, tagged like <c>Tag=read@measured</c>, with the histogram of
/// the summary. The file is UTF-8 without a BOM; the library's own writer emits UTF-16, which other tools reject.
/// Lines are in chronological order, because some readers stop at the end of a time range.
/// </summary>
/// <remarks>Lines are written during the run. Operations that complete after their second has been written are appended
/// at the end, and merged into place when the file is complete.</remarks>
internal sealed class HistogramLog : IDisposable
{
    private const long SecondNanos = 1_000_000_000;

    private readonly string _path;
    private readonly PartialFile _file;
    private readonly MemoryStream _pending = new();
    private readonly StreamWriter _text;
    private readonly IntervalHistogram?[] _cells = new IntervalHistogram?[Window.CellCount];
    private readonly IntervalHistogram _total = new();
    private readonly HistogramText _encoding = new();
    private long _second = -1;
    private int _lines;
    private int? _linesInTime;
    private bool _closed;

    public HistogramLog(string path, DateTimeOffset startedUtc)
    {
        _path = path;
        _file = new PartialFile(path);
        _text = new StreamWriter(_pending, new UTF8Encoding(false)) { NewLine = "\n" };
        var seconds = (startedUtc.ToUnixTimeMilliseconds() / 1000.0).ToString("F3", CultureInfo.InvariantCulture);
        var utc = startedUtc.UtcDateTime.ToString("o", CultureInfo.InvariantCulture);
        Write("#[Histogram log format version 1.3]");
        Write($"#[StartTime: {seconds} (seconds since epoch), {utc}]");
        Write($"#[BaseTime: {seconds} (seconds since epoch)]");
        Write(
            "\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\"");

        // Trigger JIT compilation now. It takes tens of milliseconds and would otherwise disturb the measurement.
        _ = HistogramLines.Of("", 0, _total, _encoding);
    }

    /// <summary>Adds a window. Windows must arrive in chronological order, followed by the late windows.</summary>
    public void Add(Window window)
    {
        var second = window.Index * WindowRow.LengthNanos / SecondNanos;
        if (second != _second)
        {
            EndInterval();
            _linesInTime ??= second < _second ? _lines : null;
            _second = second;
        }

        for (var i = 0; i < Window.CellCount; i++)
        {
            var outcome = Window.OutcomeOf(i);
            if (window.Cells[i] is not { Count: > 0 } cell || outcome == Outcome.Shed)
            {
                continue;
            }

            var histogram = _cells[i] ??= new();
            var good = outcome.IsAnswer();
            foreach (var sample in cell)
            {
                histogram.RecordValue(sample.LatencyNanos);
                if (good)
                {
                    _total.RecordValue(sample.LatencyNanos);
                }
            }
        }
    }

    public void Flush()
    {
        _text.Flush();
        _file.AppendWhole(_pending);
    }

    /// <summary>Completes the file, with a line for each operation and phase.</summary>
    public void Complete(IEnumerable<PhaseAnswers> phases)
    {
        EndInterval();
        var inTime = _linesInTime ?? _lines;
        foreach (var (operation, phase, time, latency) in phases)
        {
            _total.Reset();
            _total.Add(latency);
            Write(HistogramLines.Of($"Tag={operation}@{phase}", time.From / 1e9, _total, _encoding, time.Length / 1e9));
        }

        Close();
        _file.Complete();
        using var sorted = new PartialFile(_path);
        using (var text = new StreamWriter(sorted.Stream, new UTF8Encoding(false)) { NewLine = "\n" })
        {
            var late = File.ReadLines(_path).Skip(inTime).OrderBy(HistogramLines.Start);
            foreach (var line in HistogramLines.Merge(File.ReadLines(_path).Take(inTime), late, _encoding))
            {
                text.WriteLine(line);
            }
        }

        sorted.Complete();
    }

    /// <summary>
    /// Writes the pending data and closes the file. It remains partial unless <c>Complete</c> was called.
    /// </summary>
    public void Dispose()
    {
        if (!_closed)
        {
            EndInterval();
            Close();
        }

        _file.Dispose();
    }

    private void Close()
    {
        _closed = true;
        Flush();
        _text.Dispose();
    }

    private void EndInterval()
    {
        if (_second < 0)
        {
            return;
        }

        for (var i = 0; i < Window.CellCount; i++)
        {
            if (_cells[i] is { TotalCount: > 0 } histogram)
            {
                var tag = $"{OperationNames.Of(Window.TypeOf(i))}.{OutcomeNames.Of(Window.OutcomeOf(i))}";
                WriteLine(histogram, $"Tag={tag}");
                histogram.Reset();
            }
        }

        WriteLine(_total, "");
        _total.Reset();
    }

    private void WriteLine(IntervalHistogram histogram, string tag) =>
        Write(HistogramLines.Of(tag, _second, histogram, _encoding));

    private void Write(string line)
    {
        _text.WriteLine(line);
        _lines++;
    }
}
