using Testbed.Operations;

namespace Testbed.Results;

/// <summary>The reads or the writes that were due in one window.</summary>
internal sealed class KindWindow
{
    public long Good { get; private set; }

    public long All { get; private set; }

    /// <summary>The p99 of the slowest operation type.</summary>
    public double LatencyP99Us { get; private set; }

    public double LatencyP50Us { get; private set; }

    /// <summary>The latency that is judged. It excludes the distance if a node is distant.</summary>
    public double JudgedUs { get; private set; }

    public bool IsLacking => All > 0 && Good == 0;

    public void Add(WindowRow row, double? waitUs)
    {
        All += row.Count;
        if (OutcomeNames.IsAnswer(row.Outcome) && row.Count > 0)
        {
            Good += row.Count;
            LatencyP99Us = Math.Max(LatencyP99Us, row.LatencyP99Us ?? 0);
            LatencyP50Us = Math.Max(LatencyP50Us, row.LatencyP50Us ?? 0);
            JudgedUs = waitUs ?? LatencyP99Us;
        }
    }
}

/// <summary>The operations that were due in one window.</summary>
/// <param name="plannedPerSecond">The rate of the window's stage or step, or 0 if the load has no stages.</param>
internal sealed class ServiceWindow(double plannedPerSecond)
{
    public double PlannedPerSecond => plannedPerSecond;

    public KindWindow Reads { get; } = new();

    public KindWindow Writes { get; } = new();

    /// <summary>The longest latency. It excludes the distance if a node is distant.</summary>
    public double MaxUs { get; private set; }

    /// <summary>The time by which all of its operations had ended.</summary>
    public long EndedNanos { get; private set; }

    public bool IsMeasured { get; private set; }

    public long Good => Reads.Good + Writes.Good;

    public long All => Reads.All + Writes.All;

    public long Bad => All - Good;

    /// <param name="kind">One of <see cref="KindNames"/>.</param>
    public KindWindow Of(string kind) => kind == KindNames.Reads ? Reads : Writes;

    public void Add(WindowRow row, WindowWaits? waits)
    {
        var isRead = OperationNames.IsRead(row.Operation);
        var waitUs = waits?.NanosAt(isRead, row.TNs / WindowRow.LengthNanos) / 1e3;
        (isRead ? Reads : Writes).Add(row, waitUs);
        MaxUs = Math.Max(MaxUs, waitUs ?? row.LatencyMaxUs ?? 0);
        EndedNanos = Math.Max(EndedNanos, row.TNs + WindowRow.LengthNanos + (long)(1000 * row.LatencyMaxUs ?? 0));
        IsMeasured |= PhaseNames.IsMeasured(row.Phase);
    }
}

/// <summary>The typical latency of reads or writes: the medians over the windows in which some were answered.</summary>
internal sealed record TypicalLatency(int Windows, double JudgedUs, double LatencyP50Us, double LatencyP99Us)
{
    /// <summary>Returns null if no operation of the kind was answered.</summary>
    public static TypicalLatency? Of(IEnumerable<ServiceWindow> windows, string kind)
    {
        List<KindWindow> answered = [.. windows.Select(window => window.Of(kind)).Where(window => window.Good > 0)];
        return answered.Count == 0 ? null : new(
            answered.Count, Median(window => window.JudgedUs), Median(window => window.LatencyP50Us),
            Median(window => window.LatencyP99Us));

        double Median(Func<KindWindow, double> value) => answered.Select(value).Order().ElementAt(answered.Count / 2);
    }
}

/// <summary>Some windows of a run.</summary>
/// <param name="Windows">The windows in which operations were due.</param>
/// <param name="Length">The number of all, including the empty ones.</param>
internal sealed record ServiceSample(List<ServiceWindow> Windows, int Length)
{
    public long Good => Windows.Sum(window => window.Good);

    public long All => Windows.Sum(window => window.All);

    public long Bad => All - Good;

    public long GoodOf(string kind) => Windows.Sum(window => window.Of(kind).Good);

    public long AllOf(string kind) => Windows.Sum(window => window.Of(kind).All);

    public long BadOf(string kind) => AllOf(kind) - GoodOf(kind);

    /// <summary>Compares the answered operations of a kind, or of both, with those that were due.</summary>
    public Shortfall Failures(string? kind) => new(kind)
    {
        GoodputPerSecond = PerSecond(kind is null ? Good : GoodOf(kind)),
        ExpectedPerSecond = PerSecond(kind is null ? All : AllOf(kind)),
    };

    public double PerSecond(double count) => Math.Round(count * 1e9 / (Length * WindowRow.LengthNanos), 3);
}

/// <summary>The windows of a run, by their number. An operation belongs to the window of its intended start.</summary>
internal sealed class ServiceWindows
{
    private readonly Dictionary<long, ServiceWindow> _windows = [];

    /// <param name="rows">Rows of windows.csv, in any order.</param>
    public ServiceWindows(IReadOnlyList<WindowRow> rows, RunConditions conditions)
    {
        var steps = StageRow.Finest(conditions.Stages ?? []);
        foreach (var row in rows)
        {
            var index = row.TNs / WindowRow.LengthNanos;
            if (!_windows.TryGetValue(index, out var window))
            {
                window = new ServiceWindow(steps.FindLast(step => step.StartNs <= row.TNs)?.PlannedPerSecond ?? 0);
                _windows.Add(index, window);
            }

            window.Add(row, conditions.Waits);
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
