using Testbed.Evaluation;
using Testbed.Reports.Charts;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>What reports say of the instrument and of a disturbed machine.</summary>
public sealed class NoiseTests
{
    private const long Second = 1_000_000_000;

    /// <summary>The measured time begins at 7 s; two nodes are down from its second 11 to 20.</summary>
    private static readonly RunData Killed = new FakeRun().Build();

    [Fact]
    public Task Headlines_leave_out_what_was_measured_while_the_machine_was_disturbed() => Verify(string.Join("\n\n",
        Headlines("quiet", With(new(2, 0.02, 0.01, []))),
        Headlines("before the faults", With(new(2, 0.1, 0, [new(9 * Second, 10 * Second, 1.7, 0)]))),
        Headlines("with nodes down", With(new(2, 0.1, 0, [new(21 * Second, 22 * Second, 1.7, 0)]))),
        Headlines("attached, all the time", With(new(2, null, 0.8, [new(7 * Second, 37 * Second, null, 0.8)]))),
        Headlines("not measured", With(null, "the load generator, not ECC, was the limit: it took 1.1 CPUs"))));

    [Fact]
    public Task A_report_on_several_runs_counts_those_that_cannot_be_trusted() => Verify(string.Join('\n',
        NoiseText.Cautions(
        [
            Killed.Summary, With(new(2, 0.1, 0, [new(9 * Second, 10 * Second, 1.7, 0)])).Summary,
            With(null, "the load generator, not ECC, was the limit: it took 1.1 CPUs").Summary,
        ])));

    [Fact]
    public void The_timeline_draws_other_programs_and_shades_what_they_disturbed()
    {
        var run = With(new(2, 0.1, 0, [new(21 * Second, 22 * Second, 1.7, 0)])) with
        {
            Cpu = [new(21 * Second, Second, 2, 0.3, 0, 0, 1.7), new(22 * Second, Second, 2, 0.3, 1.7, 0, 0)],
        };

        var marks = TimelineChart.Build(new RunAnalysis(run)).Panels.Single(p => p.Y.Label == "CPUs").Marks;

        Assert.Equal([0, 1.7], marks.OfType<LineMark>().Single(line => line.Name == "other programs").Ys);
        Assert.Equal([(14.0, 15.0)],
            marks.OfType<BoxMark>().Where(box => box.Name == TimeFrame.Disturbed.Label)
                .Select(box => (box.X1, box.X2)));
    }

    private static RunData With(DisturbanceMetrics? machine, string? warning = null) =>
        Killed with { Summary = Killed.Summary with { Disturbance = machine, Instrument = new(41.5, 12, warning) } };

    private static string Headlines(string name, RunData run)
    {
        RunAnalysis findings = new(run);
        return string.Join('\n',
        [
            "== " + name, SummaryLine.Of(run), TimelineChart.Finding(findings),
            LatencySpectrumChart.Build(findings).Title, .. RunDocument.Of(run, withCharts: false).Remarks,
            .. FaultSentences.Around(findings), string.Join(", ", NoiseText.Costs(run.Summary)),
            .. NoiseText.Machine(run.Summary),
        ]);
    }
}
