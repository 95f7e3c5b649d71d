using Testbed.Operations;
using Testbed.Workloads.Distributions;

namespace Testbed.Workloads;

/// <summary>
/// The operations of a run. One spec and seed give one stream on any machine, whoever executes it and with
/// however many clients. Draws allocate nothing. Not thread-safe: one owner draws.
/// <para> YCSB keeps "latest", "exponential" and the redraw of numbers that do not exist yet below the
/// highest insert that the database has acknowledged, which depends on the run. Here an insert counts as
/// acknowledged once <see cref="AcknowledgementLag"/> further operations have been drawn: a fixed rule, so
/// the stream stays a function of the seed, and long enough that the insert has ended in all but an outage. A
/// read that comes too early all the same finds nothing, which is an answer like any other.
/// </para>
/// </summary>
public sealed class OperationStream : IOperationStream
{
    /// <summary>Operations drawn after an insert before its record may be asked for.</summary>
    public const int AcknowledgementLag = 256;

    /// <summary>Redraws of a record that does not exist yet; then one is taken uniformly.</summary>
    private const int MaxRedraws = 1000;

    private readonly WorkloadSpec _spec;
    private readonly SeededRandom _mix;
    private readonly SeededRandom _keys;
    private readonly SeededRandom _lengths;
    private readonly SeededRandom _scans;
    private readonly double[] _cumulative;
    private readonly Distribution _key;
    private readonly Distribution _scanLength;
    private readonly RecordLength _recordLength;
    private readonly bool _distanceFromNewest;
    private readonly RecordCounter _records;
    private readonly Queue<long> _acknowledgedAt = new(AcknowledgementLag + 1);
    private long _sequence;

    public OperationStream(WorkloadSpec spec, ulong seed)
    {
        ArgumentNullException.ThrowIfNull(spec);
        _spec = spec;
        _mix = SeededRandom.For(seed, 1);
        _keys = SeededRandom.For(seed, 2);
        _lengths = SeededRandom.For(seed, 3);
        _scans = SeededRandom.For(seed, 4);
        _records = new RecordCounter(spec.RecordCount);
        _key = KeyDistribution(spec, _records);
        _distanceFromNewest = spec.RequestDistribution == RequestDistribution.Exponential;
        _scanLength = RecordLength.Draw(spec.ScanLength);
        _recordLength = new RecordLength(spec);
        _cumulative = [.. spec.Weights.Select((_, type) => spec.Weights.Take(type + 1).Sum())];
    }

    /// <summary>Number the next insert gets; all inserts so far have smaller ones.</summary>
    public long NextInsertKey => _records.NextNumber;

    /// <summary>The load phase: records insertstart to insertstart + insertcount - 1, in order.</summary>
    public static IEnumerable<WorkloadOperation> Inserts(WorkloadSpec spec, ulong seed)
    {
        var (length, random) = (new RecordLength(spec), SeededRandom.For(seed, 5));
        for (long i = 0; i < spec.InsertCount; i++)
        {
            yield return new WorkloadOperation(
                i, OperationType.Insert, spec.InsertStart + i, 0, length.Next(random), -1);
        }
    }

    public WorkloadOperation Next()
    {
        while (_acknowledgedAt.TryPeek(out var oldest) && oldest <= _sequence)
        {
            _acknowledgedAt.Dequeue();
            _records.AcknowledgeOldest();
        }

        var type = DrawType();
        var key = type == OperationType.Insert ? TakeInsertKey() : DrawKey();
        var scanLength = type == OperationType.Scan ? (int)_scanLength.Next(_scans) : 0;
        var writes = type is OperationType.Update or OperationType.Insert
            or OperationType.ReadModifyWrite or OperationType.CompareAndSet;
        var mayFill = _spec.FillsMisses && type == OperationType.Read;
        var valueBytes = writes || mayFill ? _recordLength.Next(_lengths) : 0;
        var field = !_spec.WriteAllFields && type is OperationType.Update or OperationType.ReadModifyWrite
            ? (int)_lengths.Below(_spec.FieldCount)
            : -1;
        return new WorkloadOperation(_sequence++, type, key, scanLength, valueBytes, field);
    }

    WorkloadOperation IOperationStream.Draw() => Next();

    private OperationType DrawType()
    {
        var draw = _mix.NextUnit() * _cumulative[^1];
        var type = 0;
        while (draw >= _cumulative[type])
        {
            type++;
        }

        return (OperationType)type;
    }

    private long TakeInsertKey()
    {
        _acknowledgedAt.Enqueue(_sequence + AcknowledgementLag);
        return _records.Take();
    }

    private long DrawKey()
    {
        var newest = _records.Limit;
        for (var i = 0; i < MaxRedraws; i++)
        {
            var draw = _key.Next(_keys);
            var key = _distanceFromNewest ? newest - draw : draw;
            if (key >= 0 && key <= newest)
            {
                return key;
            }
        }

        return _keys.Below(newest + 1);
    }

    private static Distribution KeyDistribution(WorkloadSpec spec, RecordCounter records)
    {
        var first = spec.InsertStart;
        var last = spec.InsertStart + spec.InsertCount - 1;
        return spec.RequestDistribution switch
        {
            RequestDistribution.Uniform => new UniformDistribution(first, last),
            RequestDistribution.Sequential => new SequentialDistribution(first, last),
            RequestDistribution.Latest => new SkewedLatestDistribution(records),
            RequestDistribution.Hotspot => new HotspotDistribution(
                first, last, spec.HotspotDataFraction, spec.HotspotOperationFraction),
            RequestDistribution.Exponential => new ExponentialDistribution(
                spec.ExponentialPercentile, spec.RecordCount * spec.ExponentialFraction),
            RequestDistribution.ZipfExact => new ExactZipfDistribution(first, last),

            RequestDistribution.Zipfian => Zipfian(spec, records),
            _ => throw new ArgumentOutOfRangeException(nameof(spec)),
        };
    }

    /// <summary>
    /// YCSB reserves numbers for the inserts to come and redraws those that do not exist yet. Operation
    /// counts that only mean "for ever" would reserve so many that nearly every draw of a popular record is
    /// redrawn, which leaves no record popular: beyond as many as were loaded the range grows with the
    /// records instead, and so it does without a count.
    /// </summary>
    private static ScrambledZipfianDistribution Zipfian(WorkloadSpec spec, RecordCounter records)
    {
        // The upper bound is included, one more than there are records: YCSB's own rule; the extra one is
        // redrawn.
        var reserved = Math.Min(spec.ExpectedInserts, spec.InsertCount);
        var isOpen = spec.OperationCount == 0 || reserved < spec.ExpectedInserts;
        var isWhole = spec.InsertStart + spec.InsertCount == spec.RecordCount;
        return new ScrambledZipfianDistribution(
            spec.InsertStart, spec.InsertStart + spec.InsertCount + reserved,
            isOpen && isWhole ? records : null);
    }
}
