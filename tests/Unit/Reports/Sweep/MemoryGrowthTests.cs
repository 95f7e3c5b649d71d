using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports.Comparisons;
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

    [Theory]
    [InlineData(2_050_000, true)]
    [InlineData(3_000_000, false)]
    [InlineData(1_500_000, false)]
    public void The_memory_for_the_data_is_compared_only_if_both_sides_hold_as_much(long otherBytes, bool isShown)
    {
        MemoryMetrics memory = new(null, null, 2 * EmptyBytes, EmptyBytes, 2 * EmptyBytes, EmptyBytes);
        ComparedRun[] runs =
        [
            new(Cell: 0, Side: 0, 0, Run(2_000_000, memory).Run, Counts: true),
            new(Cell: 0, Side: 1, 0, Run(otherBytes, memory).Run, Counts: true),
        ];
        ComparisonModel model = new(new ComparisonPlan(["one", "other"], []), runs, new ComparisonRules());

        Assert.Equal(isShown, KeyRows.OfTable(model).Any(row => row.Key == Metrics.DataMemory));
    }

    [Theory]
    [InlineData("fieldcount=10 fieldlength=20", 200)]
    [InlineData("fieldcount=1 fieldlength=8", 32)]
    [InlineData("fieldcount=10 fieldlength=20 valuesize=1024", 1024)]
    [InlineData("fieldcount=10 fieldlength=20 valuesize=1024 valuesizedistribution=uniform", null)]
    [InlineData("fieldcount=10 fieldlength=20 fieldlengthdistribution=zipfian", null)]
    [InlineData("fieldcount=10 fieldlength=20 maxtransactionlength=4", null)]
    public void The_size_of_the_values_is_known_wherever_it_is_constant(string properties, int? bytes)
    {
        Manifest manifest = new FakeRun { Seconds = 1 }.Build().Manifest with
        {
            WorkloadProperties = properties.Split(' ').Select(each => each.Split('='))
                .ToDictionary(p => p[0], p => p[1]),
        };

        Assert.Equal(bytes, PerByteMetrics.ValueBytes(manifest));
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
