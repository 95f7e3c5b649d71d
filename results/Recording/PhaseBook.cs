using HdrHistogram;

namespace Testbed.Results;

/// <summary>The counts and histograms for one combination of phase, operation type and outcome.</summary>
internal sealed class PhaseCell
{
    public long Count;
    public long Degraded;
    public long Fills;
    public long Retries;
    public long Retried;
    public long Requests;
    public long Resends;
    public long Unsent;
    public long HeldBack;
    public LongHistogram? Latency;
    public LongHistogram? Service;
    public LongHistogram? Lag;

    public PoolWaitSums PoolWait { get; } = new();

    public void Add(in WindowSample sample)
    {
        Count++;
        Degraded += sample.Degraded ? 1 : 0;
        Fills += sample.IsFill ? 1 : 0;
        Retries += sample.Retries;
        Retried += sample.Retries > 0 ? 1 : 0;
        Requests += sample.Sent.Requests;
        Resends += sample.Sent.Resends;
        Unsent += sample.Sent.Unsent;
        HeldBack += sample.EndedInQueue ? 1 : 0;
        (Latency ??= Histograms.Create()).RecordValue(sample.LatencyNanos);
        (Service ??= Histograms.Create()).RecordValue(sample.ServiceNanos);
        (Lag ??= Histograms.Create()).RecordValue(sample.LagNanos);
        PoolWait.Add(sample);
    }

    public void Add(PhaseCell other)
    {
        Count += other.Count;
        Degraded += other.Degraded;
        Fills += other.Fills;
        Retries += other.Retries;
        Retried += other.Retried;
        Requests += other.Requests;
        Resends += other.Resends;
        Unsent += other.Unsent;
        HeldBack += other.HeldBack;
        Histograms.Merge(ref Latency, other.Latency);
        Histograms.Merge(ref Service, other.Service);
        Histograms.Merge(ref Lag, other.Lag);
        PoolWait.Add(other.PoolWait);
    }
}

/// <summary>
/// Holds the phases of a run with their counts and histograms. A phase name may occur more than once.
/// </summary>
internal sealed class PhaseBook
{
    /// <summary>The phase name used until the first phase is set.</summary>
    public const string Unnamed = "run";

    private readonly List<(string Name, long Start)> _spans = [];
    private readonly OrderedDictionary<string, PhaseCell?[]> _cells = [];

    /// <summary>Phase names in order of their first appearance.</summary>
    public IEnumerable<string> Names => _cells.Keys;

    public string Current => _spans.Count == 0 ? Unnamed : _spans[^1].Name;

    public void Begin(string name, long startNanos)
    {
        if (_spans.Count > 0 && startNanos < _spans[^1].Start)
        {
            throw new ArgumentOutOfRangeException(
                nameof(startNanos), startNanos, $"Phase '{name}' begins before phase '{_spans[^1].Name}'.");
        }

        _spans.Add((name, startNanos));
        Cells(name);
    }

    /// <summary>
    /// Returns the phase that contains a time. Times before the first phase belong to the first phase.
    /// </summary>
    public string At(long nanos)
    {
        for (var i = _spans.Count - 1; i >= 0; i--)
        {
            if (_spans[i].Start <= nanos)
            {
                return _spans[i].Name;
            }
        }

        return _spans.Count == 0 ? Unnamed : _spans[0].Name;
    }

    public PhaseCell Cell(string phase, int cell) => Cells(phase)[cell] ??= new PhaseCell();

    public PhaseCell?[] Sum(Func<string, bool> wanted)
    {
        var sum = new PhaseCell?[Window.CellCount];
        foreach (var (name, cells) in _cells)
        {
            for (var i = 0; i < cells.Length && wanted(name); i++)
            {
                if (cells[i] is { } cell)
                {
                    (sum[i] ??= new PhaseCell()).Add(cell);
                }
            }
        }

        return sum;
    }

    public IReadOnlyList<PhaseSpan> Spans(long endNanos) => [.. _spans.Select((span, i) => new PhaseSpan(
        span.Name, span.Start, i + 1 < _spans.Count ? _spans[i + 1].Start : Math.Max(endNanos, span.Start)))];

    private PhaseCell?[] Cells(string name)
    {
        if (!_cells.TryGetValue(name, out var cells))
        {
            cells = new PhaseCell?[Window.CellCount];
            _cells.Add(name, cells);
        }

        return cells;
    }
}
