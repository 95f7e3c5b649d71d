using System.Globalization;
using Testbed.Harness.Runs;

namespace Testbed.Harness.Cli.Views;

/// <summary>
/// Draws a run's goodput as a sparkline, with fault markers and a time axis below it. Times are in seconds from the
/// start of the measurement, as in the summary.
/// </summary>
internal sealed class GoodputLine
{
    /// <summary>Marks the time at which a fault was applied.</summary>
    public const char Applied = '▼';

    /// <summary>Marks the time at which a fault was undone.</summary>
    public const char Undone = '▲';

    private const string Bars = "▁▂▃▄▅▆▇█";
    private const int FirstOpenSeconds = 60;
    private const int Slots = 512;
    private const int TicksAtMost = 6;

    private readonly (double Ok, double Seconds)[] _slots = new (double Ok, double Seconds)[Slots];
    private (double At, long Ok)? _before;
    private double _from;
    private double _until = 1;

    /// <summary>Records a status sample. Ignores samples outside the warm-up and the measurement.</summary>
    public void Add(LiveStatus status)
    {
        _from = -status.WarmupSeconds;
        var isOpenEnded = double.IsInfinity(status.TotalSeconds);
        _until = isOpenEnded ? Math.Max(_until, FirstOpenSeconds) : status.TotalSeconds;
        while (isOpenEnded && status.Seconds > _until)
        {
            DoubleAxis();
        }

        if (status.Seconds is not { } at || at < _from || at > _until)
        {
            return;
        }

        if (_before is { } before && at > before.At)
        {
            ref var slot = ref _slots[Place((at + before.At) / 2, Slots)];
            slot = (slot.Ok + status.Ok - before.Ok, slot.Seconds + at - before.At);
        }

        _before = (at, status.Ok);
    }

    private void DoubleAxis()
    {
        _until += _until - _from;
        var merged = _slots.Chunk(2).Select(two => (two[0].Ok + two[1].Ok, two[0].Seconds + two[1].Seconds)).ToArray();
        Array.Clear(_slots);
        merged.CopyTo(_slots, 0);
    }

    /// <summary>Returns the sparkline so far, and the goodput that a full bar represents.</summary>
    public (string Bars, double Top) Goodput(int width)
    {
        var columns = new List<double>();
        var empty = 0;
        for (var column = 0; column < width; column++)
        {
            var from = column * Slots / width;
            var seen = _slots[from..Math.Max((column + 1) * Slots / width, from + 1)];
            if (seen.Sum(slot => slot.Seconds) is > 0 and var seconds)
            {
                // Columns without a sample repeat the previous value.
                var goodput = seen.Sum(slot => slot.Ok) / seconds;
                columns.AddRange(Enumerable.Repeat(columns.Count == 0 ? goodput : columns[^1], empty));
                columns.Add(goodput);
                empty = 0;
            }
            else
            {
                empty++;
            }
        }

        var top = columns.DefaultIfEmpty().Max();
        return (string.Concat(columns.Select(goodput => top <= 0 ? Bars[0]
            : Bars[Math.Clamp((int)(goodput / top * Bars.Length), 0, Bars.Length - 1)])), top);
    }

    /// <summary>Returns the line of markers that show when faults were applied and undone.</summary>
    public string Faults(IReadOnlyList<LiveFault> faults, int width)
    {
        var line = Blank(width);
        foreach (var fault in faults)
        {
            if (fault.UndoneSeconds is { } undone)
            {
                line[Place(undone, width)] = Undone;
            }
        }

        foreach (var fault in faults)
        {
            line[Place(fault.Seconds, width)] = Applied;
        }

        return new string(line).TrimEnd();
    }

    public string Time(int width)
    {
        var line = Blank(width);
        var free = 0;
        foreach (var second in Seconds())
        {
            var text = string.Create(CultureInfo.InvariantCulture, $"{second:0.#} s");
            var at = Math.Min(Place(second, width), width - text.Length);
            if (at >= free)
            {
                text.CopyTo(line.AsSpan(at));
                free = at + text.Length + 1;
            }
        }

        return new string(line).TrimEnd();
    }

    private IEnumerable<double> Seconds()
    {
        var step = Math.Pow(10, Math.Ceiling(Math.Log10(_until / TicksAtMost)));
        step = new[] { step / 5, step / 2 }.FirstOrDefault(s => s * TicksAtMost >= _until, step);
        if (_from < 0)
        {
            yield return _from;
        }

        for (var i = 0; i * step <= _until; i++)
        {
            yield return i * step;
        }
    }

    private int Place(double second, int width) =>
        Math.Clamp((int)((second - _from) / (_until - _from) * width), 0, width - 1);

    private static char[] Blank(int width)
    {
        var line = new char[width];
        Array.Fill(line, ' ');
        return line;
    }
}
