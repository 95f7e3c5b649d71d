using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// The 100 ms windows of selected operations, stored as parallel arrays. Windows without data have zero counts.
/// </summary>
internal sealed class WindowSeries
{
    public const long WindowNs = 100_000_000;

    /// <summary>The maximum number of windows, about 27 hours. Longer series are truncated.</summary>
    private const int MaxWindows = 1_000_000;

    private const double PerSecond = 1e9 / WindowNs;

    // The fraction of the last window during which the load was running.
    private readonly double lastShare;

    private WindowSeries(int count, double lastShare = 1)
    {
        this.lastShare = lastShare;
        Seconds = new double[count];
        Good = new long[count];
        Delivered = new long[count];
        Answered = new long[count];
        All = new long[count];
        Failed = new long[count];
        Unknown = new long[count];
        Shed = new long[count];
        P50Us = [.. Enumerable.Repeat(double.NaN, count)];
        P99Us = [.. Enumerable.Repeat(double.NaN, count)];
        MaxUs = [.. Enumerable.Repeat(double.NaN, count)];
    }

    /// <summary>The start of each window, in seconds since measurement began.</summary>
    public double[] Seconds { get; }

    /// <summary>The number of operations that returned ok or not found.</summary>
    public long[] Good { get; }

    /// <summary>
    /// Like <c>Good</c>, but an operation that took at least a window counts where it was answered. Otherwise an outage
    /// through which operations wait would not show.
    /// </summary>
    public long[] Delivered { get; }

    /// <summary>The <c>Good</c> count plus aborted transactions.</summary>
    public long[] Answered { get; }

    /// <summary>The number of operations scheduled in each window, regardless of outcome.</summary>
    public long[] All { get; }

    /// <summary>The number of operations that definitely had no effect or returned corrupt data.</summary>
    public long[] Failed { get; }

    public long[] Unknown { get; }

    /// <summary>The number of operations that were never sent.</summary>
    public long[] Shed { get; }

    /// <summary>The median latency of successful operations, or NaN if there were none.</summary>
    public double[] P50Us { get; }

    public double[] P99Us { get; }

    /// <summary>The maximum latency of any operation, regardless of outcome.</summary>
    public double[] MaxUs { get; }

    public bool IsEmpty => Seconds.Length == 0;

    public double[] DeliveredPerSecond => Rates(Delivered);

    /// <summary>Marks the windows from one whose operations got no response until the next response.</summary>
    public bool[] Outages()
    {
        bool[] isOut = new bool[Seconds.Length];
        for (int i = 0; i < isOut.Length; i++)
        {
            bool isWaiting = All[i] > 0 || (i > 0 && isOut[i - 1]);
            isOut[i] = isWaiting && Delivered[i] == 0 && Answered[i] == Good[i];
        }

        return isOut;
    }

    /// <summary>Builds the series for the selected operations, spanning all of the run's windows.</summary>
    public static WindowSeries Of(RunData run, ReportClock clock, Func<string, bool> wanted)
    {
        List<WindowRow> shown = [.. run.Windows.Where(w => PhaseNames.IsShown(w.Phase))];
        if (!shown.Exists(w => wanted(w.Operation)))
        {
            return new WindowSeries(0);
        }

        long first = shown.Min(w => w.TNs) / WindowNs;
        long last = Math.Min(shown.Max(w => w.TNs) / WindowNs, first + MaxWindows - 1);
        long lastNs = last * WindowNs;
        long filledNs = run.Summary.Phases.Where(p => PhaseNames.IsShown(p.Name))
            .Select(p => p.EndNs - lastNs).DefaultIfEmpty().Max();
        WindowSeries series = new(
            (int)(last - first + 1), filledNs is > 0 and < WindowNs ? (double)filledNs / WindowNs : 1);
        for (int i = 0; i < series.Seconds.Length; i++)
        {
            series.Seconds[i] = clock.Seconds((first + i) * WindowNs);
        }

        foreach (WindowRow row in shown)
        {
            long index = (row.TNs / WindowNs) - first;
            if (index < series.Seconds.Length && wanted(row.Operation))
            {
                series.Add((int)index, row);
            }
        }

        series.Good.CopyTo(series.Delivered, 0);
        foreach (LateRow late in run.Late.Where(row => wanted(row.Operation) && row.TNs / WindowNs >= first))
        {
            series.Deliver((late.TNs / WindowNs) - first, -late.Count);
            series.Deliver((late.AnsweredNs / WindowNs) - first, late.Count);
        }

        return series;
    }

    // A partial last window may be too short for a reliable rate, so average it with the previous one.
    private double[] Rates(long[] counts)
    {
        double[] rates = [.. counts.Select(c => c * PerSecond)];
        if (lastShare < 1 && rates.Length > 1)
        {
            rates[^1] = (rates[^2] + rates[^1]) / (1 + lastShare);
        }

        return rates;
    }

    private void Deliver(long index, long count)
    {
        if (index >= 0 && index < Delivered.Length)
        {
            Delivered[index] += count;
        }
    }

    private void Add(int index, WindowRow row)
    {
        All[index] += row.Count;
        MaxUs[index] = Larger(MaxUs[index], row.LatencyMaxUs);
        switch (OutcomeNames.Find(row.Outcome))
        {
            case { } outcome when outcome.IsAnswer():
                Answered[index] += row.Count;
                Good[index] += outcome == Outcome.Aborted ? 0 : row.Count;
                // Percentiles from different rows cannot be merged, so use the higher value.
                P50Us[index] = Larger(P50Us[index], row.LatencyP50Us);
                P99Us[index] = Larger(P99Us[index], row.LatencyP99Us);
                break;
            case Outcome.Failed or Outcome.PreconditionFailed or Outcome.Corrupt:
                Failed[index] += row.Count;
                break;
            case Outcome.Shed:
                Shed[index] += row.Count;
                break;
            default:
                Unknown[index] += row.Count;
                break;
        }
    }

    private static double Larger(double value, double? other) =>
        other is not double o || !double.IsFinite(o) ? value : double.IsNaN(value) ? o : Math.Max(value, o);
}
