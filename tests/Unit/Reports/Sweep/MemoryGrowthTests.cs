using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class MemoryGrowthTests
{
    private const long EmptyBytes = 200_000_000;

    [Theory]
    [InlineData(30_000, -2_000_000, null)]
    [InlineData(30_000, 2_000_000, null)]
    [InlineData(2_000_000, -2_000_000, null)]
    [InlineData(2_000_000, 11_000_000, 5.5)]
    public void A_growth_of_memory_that_noise_decides_is_left_out_with_a_note(long data, long growth, double? perByte)
    {
        long bytes = EmptyBytes + growth;
        RunAnalysis run = Run(data, new MemoryMetrics(null, null, bytes, EmptyBytes, bytes, EmptyBytes));

        Assert.Equal(perByte, Metrics.Get("heap_over_empty").Value(run));
        Assert.Equal(perByte, Metrics.Get("rss_over_empty").Value(run));
        Assert.Equal(perByte * data, Metrics.Get(Metrics.DataMemory).Value(run));
        Assert.Equal(perByte is null, PerByteMetrics.Note([run]) is not null);
    }

    private static RunAnalysis Run(long dataBytes, MemoryMetrics memory)
    {
        RunData run = new FakeRun { Seconds = 6 }.Build();
        Summary summary = run.Summary with
        {
            Memory = memory, Bytes = run.Summary.Bytes with { LogicalBytes = dataBytes },
        };
        return new RunAnalysis(run with { Summary = summary });
    }
}
