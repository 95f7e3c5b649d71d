using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// When each operation was due and how long it took, in 8 bytes: faults begin and end at times that no
/// histogram knows in advance.
/// </summary>
public sealed class OperationTimes : IDisposable
{
    /// <summary>A million operations a second: a file that claims more was edited.</summary>
    private const int MaxPerRow = 100_000;

    /// <summary>An operation that is due later than this after a fault says nothing about its stall.</summary>
    private const long NextNanos = 300_000_000;

    private readonly Dictionary<(OperationType Type, long Window), List<Sample>> _inMemory = [];
    private readonly List<Block> _onDisk = [];
    private ScratchFile? _file;

    /// <summary>Operations that were added since <see cref="MoveToDisk"/>.</summary>
    public long CountInMemory { get; private set; }

    /// <summary>
    /// What windows alone tell, for runs that kept no more: each operation is due when its window begins, and
    /// takes as long as the next percentile above it.
    /// </summary>
    public static OperationTimes Of(IEnumerable<WindowRow> windows)
    {
        var times = new OperationTimes();
        foreach (var row in windows)
        {
            var isGood = OutcomeNames.IsAnswer(row.Outcome);
            var type = OperationNames.Find(row.Operation);
            for (var rank = 1; type is not null && rank <= Math.Min(row.Count, MaxPerRow); rank++)
            {
                var micros = rank <= LatencyPoint.Rank(row.Count, 500) ? row.LatencyP50Us
                    : rank <= LatencyPoint.Rank(row.Count, 990) ? row.LatencyP99Us : row.LatencyMaxUs;
                times.Add(type.Value, row.TNs, (long)((micros ?? 0) * 1000), isGood);
            }
        }

        return times;
    }

    /// <summary>Takes an operation, in any order.</summary>
    public void Add(OperationType type, long dueNanos, long tookNanos, bool isAnswered = true)
    {
        var (window, offset) = Math.DivRem(Math.Max(0, dueNanos), WindowRow.LengthNanos);
        if (!_inMemory.TryGetValue((type, window), out var samples))
        {
            samples = [];
            _inMemory.Add((type, window), samples);
        }

        samples.Add(new Sample((int)offset, isAnswered ? tookNanos : -(float)tookNanos));
        CountInMemory++;
    }

    /// <summary>Moves the operations to a scratch file. What a full disk refuses stays in memory.</summary>
    public void MoveToDisk(string directory)
    {
        _file ??= new ScratchFile(directory);
        foreach (var (key, samples) in _inMemory)
        {
            var offset = _file.Append(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(samples)));
            _onDisk.Add(new Block(key.Type, key.Window, samples.Count, offset));
            _inMemory.Remove(key);
            CountInMemory -= samples.Count;
        }
    }

    /// <summary>What became of each kind of operation that was due in a stretch of time.</summary>
    public IReadOnlyList<SpanMetrics> Within(long fromNanos, long untilNanos)
    {
        var kinds = new List<SpanMetrics>();
        foreach (var blocks in Blocks(fromNanos, untilNanos).GroupBy(block => block.Type).OrderBy(type => type.Key))
        {
            var operations = blocks.SelectMany(block => Due(block, fromNanos, untilNanos));
            var count = 0L;
            var answered = 0L;
            foreach (var (due, latency, _) in operations)
            {
                count++;
                answered += latency <= untilNanos - due ? 1 : 0;
            }

            if (count > 0)
            {
                double p99 = AtRank(operations.Select(operation => operation.Latency), LatencyPoint.Rank(count, 990));
                kinds.Add(new SpanMetrics(
                    OperationNames.Of(blocks.Key), count, answered, double.IsFinite(p99) ? p99 / 1000 : null));
            }
        }

        return kinds;
    }

    /// <summary>
    /// When both a read and a write that were due in a stretch of time had succeeded, as far as any was due;
    /// null: never.
    /// </summary>
    public long? FirstSuccess(long fromNanos, long untilNanos)
    {
        double?[] ends =
            [FirstEnd(isRead: true, fromNanos, untilNanos), FirstEnd(isRead: false, fromNanos, untilNanos)];
        return ends.Max() is { } both && double.IsFinite(both) ? (long)both : null;
    }

    /// <summary>
    /// The longest wait of the reads, or the writes, that were in flight or due in a short stretch of time. After a
    /// failure the wait goes on until a later operation succeeds, or until <paramref name="endNanos"/>. If none was due
    /// in the stretch, the next one counts; null: there is none.
    /// </summary>
    public long? Stall(bool isRead, long fromNanos, long untilNanos, long endNanos)
    {
        var near = Due(isRead, fromNanos - WindowRow.LengthNanos, Math.Min(endNanos, untilNanos + NextNanos)).ToList();
        var next = near.Where(each => each.Due >= fromNanos).Min(each => (long?)each.Due);
        var lastDue = Math.Max(untilNanos, next ?? untilNanos);
        var met = near.FindAll(each => each.Due <= lastDue && each.Due + (long)each.Took >= fromNanos);
        if (met.Count == 0)
        {
            return null;
        }

        double stall = met.Max(each => each.Took);
        var failed = met.FindAll(each => float.IsInfinity(each.Latency)).ConvertAll(each => each.Due);
        if (failed.Count > 0)
        {
            var back = Math.Min(FirstEnd(isRead, failed.Max(), endNanos) ?? endNanos, endNanos);
            stall = Math.Max(stall, back - failed.Min());
        }

        return (long)stall;
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>
    /// Radix selection, which holds no latencies: positive floats sort as their bits do. One pass finds the upper half
    /// of those bits, and one the lower.
    /// </summary>
    private static float AtRank(IEnumerable<float> latencies, long rank)
    {
        var counts = new long[1 << 16];
        var bits = latencies.Select(BitConverter.SingleToUInt32Bits);
        var upper = Select(bits.Select(value => value >> 16));
        var lower = Select(bits.Where(value => value >> 16 == upper).Select(value => value & 0xFFFF));
        return BitConverter.UInt32BitsToSingle((upper << 16) | lower);

        uint Select(IEnumerable<uint> digits)
        {
            Array.Clear(counts);
            foreach (var digit in digits)
            {
                counts[digit]++;
            }

            var found = 0U;
            for (; rank > counts[found]; found++)
            {
                rank -= counts[found];
            }

            return found;
        }
    }

    /// <summary>When the first success came; infinite if none did, and null if no such operation was due.</summary>
    private double? FirstEnd(bool isRead, long fromNanos, long untilNanos)
    {
        double? first = null;
        foreach (var block in Blocks(fromNanos, untilNanos))
        {
            if (block.StartNanos > first || OperationNames.IsRead(block.Type) != isRead)
            {
                continue;
            }

            foreach (var (due, latency, _) in Due(block, fromNanos, untilNanos))
            {
                first = Math.Min(first ?? double.PositiveInfinity, (double)due + latency);
            }
        }

        return first;
    }

    private IEnumerable<Timing> Due(bool isRead, long fromNanos, long untilNanos) => Blocks(fromNanos, untilNanos)
        .Where(block => OperationNames.IsRead(block.Type) == isRead)
        .SelectMany(block => Due(block, fromNanos, untilNanos));

    private IEnumerable<Block> Blocks(long fromNanos, long untilNanos) => _onDisk
        .Concat(_inMemory.Select(block => new Block(block.Key.Type, block.Key.Window, block.Value.Count, null)))
        .Where(block => block.StartNanos + WindowRow.LengthNanos > fromNanos && block.StartNanos < untilNanos);

    private IEnumerable<Timing> Due(Block block, long fromNanos, long untilNanos)
    {
        foreach (var sample in Read(block))
        {
            var due = block.StartNanos + sample.OffsetNanos;
            if (due >= fromNanos && due < untilNanos)
            {
                var latency = float.IsNegative(sample.TookNanos) ? float.PositiveInfinity : sample.TookNanos;
                yield return new Timing(due, latency, Math.Abs(sample.TookNanos));
            }
        }
    }

    private Sample[] Read(Block block)
    {
        if (block.FileOffset is not { } offset)
        {
            return [.. _inMemory[(block.Type, block.Window)]];
        }

        var samples = new Sample[block.Count];
        _file!.Read(offset, MemoryMarshal.AsBytes(samples.AsSpan()));
        return samples;
    }

    /// <param name="TookNanos">Its sign bit marks an operation that did not succeed.</param>
    private readonly record struct Sample(int OffsetNanos, float TookNanos);

    /// <param name="Latency">Infinite for an operation that did not succeed, however long it took.</param>
    private readonly record struct Timing(long Due, float Latency, float Took);

    /// <summary>Operations of one type and window; without an offset they are in memory.</summary>
    private readonly record struct Block(OperationType Type, long Window, int Count, long? FileOffset)
    {
        public long StartNanos => Window * WindowRow.LengthNanos;
    }
}
