using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Stores the scheduled time and duration of every operation, in 8 bytes each. Histograms are not enough, because the
/// start and end times of faults are not known in advance.
/// </summary>
public sealed class OperationTimes : IDisposable
{
    /// <summary>
    /// The maximum number of operations taken from one row of windows.csv, equal to a million per second. A larger
    /// count means that the file was edited.
    /// </summary>
    private const int MaxPerRow = 100_000;

    /// <summary>Operations scheduled more than this long after a fault are not used to measure its stall.</summary>
    private const long NextNanos = 300_000_000;

    private readonly Dictionary<(OperationType Type, long Window), List<Sample>> _inMemory = [];
    private readonly List<Block> _onDisk = [];
    private ScratchFile? _file;

    /// <summary>The number of operations added since the last call to <see cref="MoveToDisk"/>.</summary>
    public long CountInMemory { get; private set; }

    /// <summary>
    /// Estimates the timings for runs that recorded only windows. Each operation is assumed to start at the beginning
    /// of its window, with its latency rounded up to the next recorded percentile.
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

    /// <summary>Adds an operation. Operations may be added in any order.</summary>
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

    /// <summary>Moves the operations to a scratch file. If the disk is full, the rest stay in memory.</summary>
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

    /// <summary>Computes metrics by operation type for the operations scheduled in the interval.</summary>
    public IReadOnlyList<SpanMetrics> Within(long fromNanos, long untilNanos)
    {
        var kinds = new List<SpanMetrics>();
        foreach (var blocks in Blocks(fromNanos, untilNanos).GroupBy(block => block.Type).OrderBy(type => type.Key))
        {
            var operations = blocks.SelectMany(block => Due(block, fromNanos, untilNanos));
            var count = 0L;
            var answered = 0L;
            var later = 0L;
            foreach (var (due, latency, _) in operations)
            {
                count++;
                answered += latency <= untilNanos - due ? 1 : 0;
                later += latency > untilNanos - due && float.IsFinite(latency) ? 1 : 0;
            }

            if (count > 0)
            {
                double p99 = AtRank(operations.Select(operation => operation.Latency), LatencyPoint.Rank(count, 990));
                kinds.Add(new SpanMetrics(
                    OperationNames.Of(blocks.Key), count, answered, double.IsFinite(p99) ? p99 / 1000 : null)
                {
                    OkLater = later,
                });
            }
        }

        return kinds;
    }

    /// <summary>
    /// Returns the time by which both a read and a write scheduled in the interval had succeeded, or null if that never
    /// happened. If only reads or only writes were scheduled, one success is enough.
    /// </summary>
    public long? FirstSuccess(long fromNanos, long untilNanos)
    {
        double?[] ends =
            [FirstEnd(isRead: true, fromNanos, untilNanos), FirstEnd(isRead: false, fromNanos, untilNanos)];
        return ends.Max() is { } both && double.IsFinite(both) ? (long)both : null;
    }

    /// <summary>
    /// Returns the longest wait of the reads or writes that were in flight or scheduled in a short interval. One that
    /// failed waits until a later one succeeds or until <paramref name="endNanos"/>, whatever its timeout. Returns null
    /// if they were too rare to meet a stall, since an operation that comes before or after one says nothing about it.
    /// </summary>
    public long? Stall(bool isRead, long fromNanos, long untilNanos, long endNanos)
    {
        var waits = Waits(isRead, fromNanos, untilNanos, endNanos);
        if (waits.Count == 0)
        {
            return null;
        }

        var longest = waits.Max(wait => wait.Length);
        var wasTested = waits.Exists(wait => wait.From >= fromNanos && wait.From <= untilNanos);
        if (!wasTested && longest < untilNanos - fromNanos)
        {
            return null;
        }

        // A much longer wait of the other kind shows when the store stalled.
        var other = Waits(!isRead, fromNanos, untilNanos, endNanos).DefaultIfEmpty().MaxBy(wait => wait.Length);
        var hasMissedIt = other.Length > Silences.TimesUsualLatency * longest
            && !waits.Exists(wait => wait.From < other.Until && wait.Until > other.From);
        return hasMissedIt ? null : longest;
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>
    /// Finds the latency at a rank by radix selection, without holding the latencies in memory. Positive floats sort in
    /// the same order as their bit patterns, so one pass finds the upper 16 bits and a second the lower 16.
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

    /// <summary>
    /// Returns the waits of the operations that were in flight or scheduled in an interval. If none was scheduled in
    /// it, the next one is included. All failures form one wait.
    /// </summary>
    private List<Period> Waits(bool isRead, long fromNanos, long untilNanos, long endNanos)
    {
        var near = Due(isRead, fromNanos - WindowRow.LengthNanos, Math.Min(endNanos, untilNanos + NextNanos)).ToList();
        var next = near.Where(each => each.Due >= fromNanos).Min(each => (long?)each.Due);
        var lastDue = Math.Max(untilNanos, next ?? untilNanos);
        var met = near.FindAll(each => each.Due <= lastDue && each.Due + (long)each.Took >= fromNanos);
        var waits = met.FindAll(each => float.IsFinite(each.Latency))
            .ConvertAll(each => new Period(each.Due, each.Due + (long)each.Took));
        var failed = met.FindAll(each => float.IsInfinity(each.Latency)).ConvertAll(each => each.Due);
        if (failed.Count > 0)
        {
            var back = Math.Min(FirstEnd(isRead, failed.Max(), endNanos) ?? endNanos, endNanos);
            waits.Add(new Period(failed.Min(), (long)back));
        }

        return waits;
    }

    /// <summary>
    /// Returns the time of the first success, infinity if there was none, or null if no such operation was scheduled.
    /// </summary>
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

    /// <param name="TookNanos">The duration. The sign bit is set if the operation did not succeed.</param>
    private readonly record struct Sample(int OffsetNanos, float TookNanos);

    /// <param name="Latency">The latency in nanoseconds, or infinity if the operation did not succeed.</param>
    private readonly record struct Timing(long Due, float Latency, float Took);

    /// <summary>The operations of one type in one window. The file offset is null if they are in memory.</summary>
    private readonly record struct Block(OperationType Type, long Window, int Count, long? FileOffset)
    {
        public long StartNanos => Window * WindowRow.LengthNanos;
    }
}
