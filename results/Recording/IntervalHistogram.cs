using HdrHistogram;
using HdrHistogram.Encoding;

namespace Testbed.Results;

/// <summary>
/// A histogram that passes its counts directly to the library's encoder. The library would first find the maximum with
/// an enumerator, which takes a millisecond of CPU time per histogram away from the load.
/// </summary>
internal sealed class IntervalHistogram() : LongHistogram(1, Histograms.HighestNanos, Histograms.Digits)
{
    /// <summary>
    /// A reusable buffer. Allocating even a few arrays of this size triggers a full garbage collection.
    /// </summary>
    private long[] _counts = [];

    public long MaxValue => TotalCount == 0 ? 0 : GetValueAtPercentile(100);

    /// <summary>
    /// Returns the bucket counts, possibly with trailing zeros. The result is valid until the next call.
    /// </summary>
    public IRecordedData ToRecordedData()
    {
        var length = 1;
        for (var left = TotalCount - GetCountAtIndex(0); left > 0; length++)
        {
            left -= GetCountAtIndex(length);
        }

        Array.Resize(ref _counts, Math.Max(length, _counts.Length));
        for (var i = 0; i < _counts.Length; i++)
        {
            _counts[i] = GetCountAtIndex(i);
        }

        return new RecordedCounts(_counts);
    }

    private sealed record RecordedCounts(long[] Counts) : IRecordedData
    {
        /// <summary>The magic number of HdrHistogram's V2 encoding.</summary>
        public int Cookie => 0x1c849303 | 0x10;

        public int NormalizingIndexOffset => 0;

        public int NumberOfSignificantValueDigits => Histograms.Digits;

        public long LowestDiscernibleValue => 1;

        public long HighestTrackableValue => Histograms.HighestNanos;

        public double IntegerToDoubleValueConversionRatio => 1;
    }
}
