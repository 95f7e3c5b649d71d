using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The operations that were due in one window.</summary>
internal sealed class ServiceWindow
{
    public long GoodReads { get; private set; }

    public long GoodWrites { get; private set; }

    public long AllReads { get; private set; }

    public long AllWrites { get; private set; }

    /// <summary>The p99 of the slowest operation type. Like <see cref="MaxUs"/>, it may exclude the distance.</summary>
    public double P99Us { get; private set; }

    public double MaxUs { get; private set; }

    /// <summary>The time by which all of its operations had ended.</summary>
    public long EndedNanos { get; private set; }

    public bool IsMeasured { get; private set; }

    public long Good => GoodReads + GoodWrites;

    public long All => AllReads + AllWrites;

    public long Bad => All - Good;

    public bool LacksReads => AllReads > 0 && GoodReads == 0;

    public bool LacksWrites => AllWrites > 0 && GoodWrites == 0;

    /// <param name="waitUs">The window's longest latency without the distance, or null to use the row's.</param>
    public void Add(WindowRow row, double? waitUs)
    {
        var good = OutcomeNames.IsAnswer(row.Outcome) ? row.Count : 0;
        if (OperationNames.IsRead(row.Operation))
        {
            AllReads += row.Count;
            GoodReads += good;
        }
        else
        {
            AllWrites += row.Count;
            GoodWrites += good;
        }

        if (good > 0)
        {
            P99Us = Math.Max(P99Us, waitUs ?? row.LatencyP99Us ?? 0);
        }

        MaxUs = Math.Max(MaxUs, waitUs ?? row.LatencyMaxUs ?? 0);
        EndedNanos = Math.Max(EndedNanos, row.TNs + WindowRow.LengthNanos + (long)(1000 * row.LatencyMaxUs ?? 0));
        IsMeasured |= PhaseNames.IsMeasured(row.Phase);
    }
}

/// <summary>Some windows of a run.</summary>
/// <param name="Windows">The windows in which operations were due.</param>
/// <param name="Length">The number of all, including the empty ones.</param>
internal sealed record ServiceSample(List<ServiceWindow> Windows, int Length)
{
    /// <summary>The median of the windows' p99 latencies, or infinity if no operation succeeded.</summary>
    public double P99Us
    {
        get
        {
            List<double> values = [.. Windows.Where(window => window.Good > 0).Select(window => window.P99Us).Order()];
            return values.Count == 0 ? double.PositiveInfinity : values[values.Count / 2];
        }
    }

    public long Good => Windows.Sum(window => window.Good);

    public long All => Windows.Sum(window => window.All);
}

/// <summary>The windows of a run, by their number. An operation belongs to the window of its intended start.</summary>
internal sealed class ServiceWindows
{
    private readonly Dictionary<long, ServiceWindow> _windows = [];

    /// <param name="rows">Rows of windows.csv, in any order.</param>
    /// <param name="waitNanos">See <see cref="RunConditions.WaitNanos"/>.</param>
    public ServiceWindows(IReadOnlyList<WindowRow> rows, IReadOnlyList<long>? waitNanos)
    {
        foreach (var row in rows)
        {
            var index = row.TNs / WindowRow.LengthNanos;
            if (!_windows.TryGetValue(index, out var window))
            {
                window = new ServiceWindow();
                _windows.Add(index, window);
            }

            window.Add(row, waitNanos?.ElementAtOrDefault((int)index) / 1e3);
        }

        List<long> measured = [.. _windows.Where(each => each.Value.IsMeasured).Select(each => each.Key)];
        Begin = measured.Count == 0 ? 0 : measured.Min();
        End = measured.Count == 0 ? 0 : measured.Max() + 1;
    }

    /// <summary>The first measured window in which an operation was due.</summary>
    public long Begin { get; }

    /// <summary>The window after the last such one, or 0 if there is none.</summary>
    public long End { get; }

    /// <summary>Returns null if no operation was due in the window.</summary>
    public ServiceWindow? At(long index) => _windows.GetValueOrDefault(index);

    public static IEnumerable<long> Range(long from, long until)
    {
        for (var index = from; index < until; index++)
        {
            yield return index;
        }
    }

    public ServiceSample Sample(long from, long until) => Sample([.. Range(from, until)]);

    public ServiceSample Sample(List<long> indices) =>
        new([.. indices.Select(At).OfType<ServiceWindow>()], indices.Count);
}
