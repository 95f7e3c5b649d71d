using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

/// <summary>
/// Tracks the stored bytes from the start of the measurement. The final sample alone hides the cost of narrow values,
/// because faults are healed before it, and the nodes then widen them.
/// </summary>
internal sealed class StoredSamples
{
    /// <summary>A few values become narrow whenever a node replies late, and cost next to nothing.</summary>
    private const double NotableShareOfValues = 0.1;

    /// <summary>Values that are narrow only briefly are an ordinary part of a node's restart.</summary>
    private const double NotableShareOfTime = 0.25;

    private readonly Sample[] _samples;
    private readonly long _fromNanos;
    private readonly long _untilNanos;
    private readonly double? _valueBytes;

    /// <param name="rows">The rows of <c>nodes.csv</c>.</param>
    /// <param name="valueBytes">The mean length of the stored values, or null if it is unknown.</param>
    public StoredSamples(IEnumerable<NodeRow> rows, long fromNanos, long untilNanos, double? valueBytes)
    {
        _samples = [.. rows.Where(row => row.TNs >= fromNanos).GroupBy(row => row.TNs).Select(Sum)];
        (_fromNanos, _untilNanos, _valueBytes) = (fromNanos, untilNanos, valueBytes);
    }

    /// <summary>The highest stored payload per logical byte, or null if it is unknown.</summary>
    public double? PeakPerLogical => _samples.Max(PerLogical);

    /// <summary>
    /// Describes the cost of narrow values. Returns null unless many values were narrow for much of the measurement, or
    /// still are at the end.
    /// </summary>
    /// <param name="theory">The stored bytes per logical byte that the code predicts.</param>
    public string? NarrowNote(double? theory)
    {
        var remain = _samples is [.., { HasManyNarrow: true }];
        if (!remain && NarrowNanos() <= NotableShareOfTime * (_untilNanos - _fromNanos))
        {
            return null;
        }

        var worst = _samples.Where(sample => sample.HasManyNarrow).MaxBy(sample => sample.PayloadBytes)!;
        var note = "narrow puts, which store larger elements while a node is slow or down, cost memory: at worst, "
            + $"{Units.WholePercent(worst.NarrowShare)} of the values were narrow and the nodes stored "
            + Units.Bytes(worst.PayloadBytes);
        if (PerLogical(worst) is { } ratio && theory is not null)
        {
            note += $", {Units.Times(ratio)} the logical bytes (theory {Units.Times(theory)})";
        }

        return remain ? $"{note}; {Units.WholePercent(_samples[^1].NarrowShare)} were still narrow at the end" : note;
    }

    /// <summary>Sums one sample over the nodes that responded.</summary>
    private static Sample Sum(IGrouping<long, NodeRow> rows)
    {
        var keys = rows.Max(row => row.StoreKeys ?? 0);
        if (keys == 0)
        {
            return new Sample(rows.Key, 0, 0, 0);
        }

        var narrow = rows.Max(row => row.NarrowKeys ?? 0);
        return new Sample(rows.Key, rows.Sum(row => row.StorePayloadBytes ?? 0), keys, (double)narrow / keys);
    }

    /// <summary>Returns the measured time during which many values were narrow.</summary>
    private long NarrowNanos() => _samples.Zip(_samples.Skip(1))
        .Where(pair => pair.First.HasManyNarrow && pair.First.AtNanos < _untilNanos)
        .Sum(pair => Math.Min(pair.Second.AtNanos, _untilNanos) - pair.First.AtNanos);

    // Use the sample's own number of keys, because inserts and deletes change the logical size during the run.
    private double? PerLogical(Sample sample) =>
        sample.Keys == 0 ? null : sample.PayloadBytes / (sample.Keys * _valueBytes);

    private sealed record Sample(long AtNanos, long PayloadBytes, long Keys, double NarrowShare)
    {
        public bool HasManyNarrow => NarrowShare >= NotableShareOfValues;
    }
}
