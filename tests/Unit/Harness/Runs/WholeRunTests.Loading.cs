using Testbed.Evaluation;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Options;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed partial class WholeRunTests
{
    [Fact]
    public void A_delay_at_the_start_takes_no_operations_from_a_measurement_without_warm_up()
    {
        _view.Began += phase =>
        {
            if (phase == PhaseNames.WarmUp)
            {
                _time.Advance(TimeSpan.FromMilliseconds(300));
            }
        };

        var (summary, _) = Run(Options with { WarmupNanos = 0, DurationNanos = Second, MaxLagNanos = Second });

        Assert.Equal((100, 100), Measured(summary));
    }

    [Fact]
    public void Loading_is_counted_while_it_lasts_and_its_time_excludes_preconditioning()
    {
        var spec = Options.Spec.With(Flags.Clients, 1).With(Flags.Precondition, 1000);

        var (summary, directory) = Run(Options with { Spec = spec, Records = 500, DurationNanos = Second });

        var phase = summary.Phases.Single(each => each.Name == PhaseNames.Load);
        Assert.Equal(500, summary.Load!.Records);
        Assert.InRange(summary.Load.DurationNs, 500 * Milli, phase.EndNs - phase.StartNs - Second);
        var page = HtmlWriter.Write(RunDocument.Of(RunData.Load(directory.FullPath), withCharts: false));
        Assert.Matches("500 records in .*/s; mean .*, p99 ", page);
        Assert.Matches(@" [1-9]\d* of 500 records", string.Join('\n', _view.Statuses.Select(StatusLine.Of)));
        Assert.DoesNotContain(_view.Statuses, status => status is { Seconds: > 0 and < 1, Records: not null });
    }
}
