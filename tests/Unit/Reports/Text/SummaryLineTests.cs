using Testbed.Evaluation;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>A run in one line, and what titles call its workload.</summary>
public sealed class SummaryLineTests
{
    [Fact]
    public void One_line_says_why_a_run_is_not_good_and_that_nothing_was_measured()
    {
        var run = FakeRun.Nothing();
        var cause = new Cause(CauseKind.ClusterDidNotStart, "the cluster did not start:\nno port");
        run = run with { Summary = run.Summary.WithCauses(cause) };
        Wording.Hold(SummaryLine.Of(run));
    }

    [Theory]
    [InlineData("workloadb", "workload b")]
    [InlineData("b", "workload b")]
    [InlineData("my/mix.properties", "workload my/mix.properties")]
    [InlineData("workload_mine", "workload_mine")]
    public void No_title_says_workload_twice(string name, string title) =>
        Assert.Equal(title, RunWords.Workload(Sample.Manifest("r") with { Workload = name }));
}
