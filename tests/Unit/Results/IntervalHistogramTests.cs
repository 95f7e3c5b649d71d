using HdrHistogram;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class IntervalHistogramTests
{
    [Theory]
    [InlineData(0L)]
    [InlineData(1L, 1L, 2_047L, 2_048L)]
    [InlineData(130_000L, 131_000L, 20_000_000L)]
    [InlineData(5L, 60_000_000_000L)]
    public void The_library_decodes_the_same_counts_and_finds_the_same_maximum(params long[] values)
    {
        var histogram = new IntervalHistogram();
        histogram.RecordValue(1_000_000);
        _ = histogram.ToRecordedData();
        histogram.Reset();
        Array.ForEach(values, histogram.RecordValue);

        var decoded = HistogramText.Sum([new HistogramText().Encode(histogram)]);

        Assert.Equal(values.Length, decoded.TotalCount);
        Assert.All(values, value => Assert.Equal(values.Count(value.Equals), decoded.GetCountAtValue(value)));
        Assert.Equal(decoded.GetMaxValue(), histogram.MaxValue);
    }
}
