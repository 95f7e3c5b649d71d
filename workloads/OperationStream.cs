using Testbed.Operations;
using Testbed.Workloads.Distributions;

namespace Testbed.Workloads;

/// <summary>
/// Generates a run's operations. The same spec and seed give the same stream on any machine, regardless of the store
/// and the number of clients. Drawing an operation does not allocate. Not thread-safe.
/// </summary>
/// <remarks>YCSB selects only records up to the highest acknowledged insert, and bases its "latest" and "exponential"
/// distributions on that record, so its keys depend on timing. Here an insert counts as acknowledged after
/// <see cref="AcknowledgementLag"/> more operations have been generated. This keeps the stream deterministic, and is
/// long enough for the insert to complete except during an outage. A read that still arrives too early finds nothing,
/// which is a valid result.</remarks>
public sealed class OperationStream : IOperationStream
{
    /// <summary>The number of operations drawn after an insert before its record may be requested.</summary>
    public const int AcknowledgementLag = 256;

    /// <summary>
    /// The maximum number of draws that hit a nonexistent record before falling back to a uniform choice.
    /// </summary>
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

    /// <summary>The record number of the next insert. All earlier inserts have smaller numbers.</summary>
    public long NextInsertKey => _records.NextNumber;

    /// <summary>
    /// Returns the load phase's inserts: records insertstart to insertstart + insertcount - 1, in order.
    /// </summary>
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

        // Nothing is left of a record whose only field is replaced, so an update need not read it.
        field = _spec.FieldCount == 1 ? -1 : field;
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
            RequestDistribution.ZipfExact => new ExactZipfDistribution(first, last, spec.ZipfExponent),

            RequestDistribution.Zipfian => Zipfian(spec, records),
            _ => throw new ArgumentOutOfRangeException(nameof(spec)),
        };
    }

    /// <summary>
    /// Creates the zipfian key distribution. YCSB reserves record numbers for future inserts and redraws those that do
    /// not exist yet. A huge operation count, meant as "unlimited", would reserve so many that nearly all popular
    /// records are redrawn, which destroys the skew. The reserve is therefore capped at the number of loaded records.
    /// Beyond that, or without an operation count, the range grows with the records.
    /// </summary>
    private static ScrambledZipfianDistribution Zipfian(WorkloadSpec spec, RecordCounter records)
    {
        // As in YCSB, the upper bound is inclusive, so the range has one value too many. That value is redrawn.
        var reserved = Math.Min(spec.ExpectedInserts, spec.InsertCount);
        var isOpen = spec.OperationCount == 0 || reserved < spec.ExpectedInserts;
        var isWhole = spec.InsertStart + spec.InsertCount == spec.RecordCount;
        return new ScrambledZipfianDistribution(
            spec.InsertStart, spec.InsertStart + spec.InsertCount + reserved,
            isOpen && isWhole ? records : null);
    }
}
