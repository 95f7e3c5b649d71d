using System.Runtime.InteropServices;
using HdrHistogram;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>Aggregates read counts and the ages of stale reads by phase and node.</summary>
/// <param name="phases">The run's phases, in order. Empty for a standalone history, all of which counts as
/// measured.</param>
internal sealed class StalenessMeter(IReadOnlyList<PhaseSpan> phases)
{
    /// <summary>
    /// The number of cells per phase: one for each possible node number, plus cell 0 for an unknown node.
    /// </summary>
    private const int Places = 256;

    private readonly long[] _starts = [.. phases.Select(phase => phase.StartNs)];

    /// <summary>
    /// Maps each phase to the first phase with the same name. They share cells, because histograms are large.
    /// </summary>
    private readonly int[] _firstOfName =
        [.. phases.Select(phase => phases.TakeWhile(other => other.Name != phase.Name).Count()).DefaultIfEmpty()];

    private readonly Cell?[] _cells = new Cell?[Math.Max(1, phases.Count) * Places];
    private readonly Dictionary<(long Window, int? Node), (long Stale, long MaxAge, long Lost)> _windows = [];
    private readonly Dictionary<LossPeriod, long> _losses = [];

    /// <summary>The number of lost writes in each period. The periods are rounded to windows to be few.</summary>
    public IReadOnlyDictionary<LossPeriod, long> Losses => _losses;

    public void AddRead(long nanos, int? node) => At(nanos, node).Reads++;

    /// <summary>Adds the read counts of another meter that has the same phases.</summary>
    public void AddReads(StalenessMeter other)
    {
        for (var i = 0; i < _cells.Length; i++)
        {
            if (other._cells[i] is { } counted)
            {
                var cell = _cells[i] ??= new Cell(counted.Phase, counted.Node);
                cell.Reads += counted.Reads;
            }
        }
    }

    public void AddAnomalies(Breaches breaches)
    {
        foreach (var read in breaches.StaleReads)
        {
            var cell = At(read.Nanos, read.Node);
            cell.Ages ??= Histograms.Create();
            cell.Ages.RecordValue(Math.Min(read.AgeNanos, Histograms.HighestNanos));
            cell.MaxAge = Math.Max(cell.MaxAge, read.AgeNanos);
            ref var window = ref WindowOf(read);
            window.Stale++;
            window.MaxAge = Math.Max(window.MaxAge, read.AgeNanos);
        }

        foreach (var write in breaches.LostWrites)
        {
            WindowOf(write).Lost++;
        }

        foreach (var (from, until) in breaches.LossPeriods)
        {
            const long Window = WindowRow.LengthNanos;
            var rounded = new LossPeriod(from - (from % Window), until - (until % Window) + Window);
            CollectionsMarshal.GetValueRefOrAddDefault(_losses, rounded, out _)++;
        }
    }

    public IReadOnlyList<AnomalyRow> Windows() =>
        [.. _windows.OrderBy(window => window.Key).Select(window => new AnomalyRow(
            window.Key.Window * WindowRow.LengthNanos, HistoryNames.OfNode(window.Key.Node), window.Value.Stale,
            window.Value.MaxAge, window.Value.Lost))];

    /// <summary>
    /// Returns a total row and one row per node, for each phase and then for all measured phases combined.
    /// </summary>
    public IReadOnlyList<StalenessRow> Rows()
    {
        var cells = _cells.OfType<Cell>().ToList();
        var measured = cells.Where(cell => PhaseNames.IsMeasured(cell.Phase)).GroupBy(_ => PhaseNames.Measured);
        return [.. cells.Where(_ => phases.Count > 0).GroupBy(cell => cell.Phase).Concat(measured).SelectMany(phase =>
            phase.Where(cell => cell.Node is not null).OrderBy(cell => cell.Node)
                .GroupBy(cell => HistoryNames.OfNode(cell.Node))
                .Select(node => Row(phase.Key, node.Key, node)).Prepend(Row(phase.Key, StalenessRow.AllNodes, phase)))];
    }

    private static StalenessRow Row(string phase, string node, IEnumerable<Cell> cells)
    {
        LongHistogram? ages = null;
        foreach (var cell in cells)
        {
            Histograms.Merge(ref ages, cell.Ages);
        }

        var (reads, max) = (cells.Sum(cell => cell.Reads), cells.Max(cell => cell.MaxAge));
        var stale = ages?.TotalCount ?? 0;
        long Age(int percentile) => Math.Min(max, (long)Math.Round((Histograms.MicrosAt(ages, percentile) ?? 0) * 1e3));
        return new StalenessRow(phase, node, reads, stale, (double)stale / reads, Age(50), Age(99), max);
    }

    private ref (long Stale, long MaxAge, long Lost) WindowOf(Anomaly anomaly)
    {
        var window = anomaly.Nanos / WindowRow.LengthNanos;
        return ref CollectionsMarshal.GetValueRefOrAddDefault(_windows, (window, anomaly.Node), out _);
    }

    private Cell At(long nanos, int? node)
    {
        // Find the last phase that has begun, or else the first. Use binary search, because a long run with faults has
        // thousands of phases.
        var phase = 0;
        var last = _starts.Length - 1;
        while (phase < last)
        {
            var middle = (phase + last + 1) / 2;
            if (_starts[middle] <= nanos)
            {
                phase = middle;
            }
            else
            {
                last = middle - 1;
            }
        }

        return _cells[(_firstOfName[phase] * Places) + (node + 1 ?? 0)]
            ??= new Cell(phases.Count == 0 ? PhaseNames.Measured : phases[phase].Name, node);
    }

    private sealed record Cell(string Phase, int? Node)
    {
        public long Reads;
        public long MaxAge;
        public LongHistogram? Ages;
    }
}
