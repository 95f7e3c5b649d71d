using System.Xml.Linq;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Png;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class LoadFigureTests
{
    [Fact]
    public void A_sweep_of_rates_is_written_as_png_svg_and_csv_and_labels_stay_text()
    {
        using ScratchDirectory directory = new();
        ComparisonPlan plan = new(["<a>&", "b"], [new SweepAxis("rate", ["2000", "1000"])]);
        ComparedRun[] runs =
        [
            .. from cell in Enumerable.Range(0, 2)
               from side in Enumerable.Range(0, 2)
               select new ComparedRun(cell, side, 0, Run(2000 >> cell).Run, Counts: true),
        ];

        ComparisonReport.Write(plan, runs, directory.FullPath, new ComparisonRules(), new PngRenderer());

        Assert.Contains("<a>&", XElement.Load(directory.In("latency-goodput.svg")).Value, StringComparison.Ordinal);
        Assert.True(File.Exists(directory.In("latency-goodput.png")));
        Assert.Equal(
            ["<a>& 1000", "<a>& 2000", "b 1000", "b 2000"],
            CsvRows.Read<LoadPointRow>(directory.In("latency-goodput.csv"))
                .Where(row => row.Operation == "read").Select(row => $"{row.Label} {row.RatePerS}"));
    }

    [Fact]
    public void A_point_is_the_geometric_mean_of_its_usable_runs()
    {
        RunAnalysis[] runs = [Run(1000), Run(1000, slowness: 4), Run(1000, slowness: 100, VerdictKind.Invalid)];

        LoadFigure figure = LoadFigure.Of(runs.Select(run => ("a", run)))!;

        Assert.Equal(2 * LatencyPoint.P50.Of(runs[0].Total[0]), figure.Rows.First().LatencyP50Us!.Value, 1.0);
        Assert.Contains("1 unusable run", figure.Draw().Note, StringComparison.Ordinal);
        Assert.Null(LoadFigure.Of([("a", runs[2])]));
    }

    [Theory]
    [InlineData("seed", "7", "ECC")]
    [InlineData("label", "second", "ECC")]
    [InlineData("kill", "1", "ECC, kill 1")]
    public void Finished_runs_share_a_curve_unless_a_setting_differs(string option, string value, string label)
    {
        RunData other = Run(2000).Run;
        Dictionary<string, IReadOnlyList<string>> spec = new() { [option] = [value] };
        other = other with { Manifest = other.Manifest with { Spec = spec } };

        Assert.Equal(["ECC", label], CurveLabels.Of([("x", Run(1000)), ("y", new RunAnalysis(other))]).Select(r => r.Label));
    }

    [Fact]
    public void A_curve_is_named_after_the_client_settings_that_differ()
    {
        (string, RunAnalysis)[] runs = [("x", With("database=a, write_concern=1")), ("x", With("database=a"))];

        Assert.Equal(["ECC, write_concern 1", "ECC"], CurveLabels.Of(runs).Select(run => run.Label));

        static RunAnalysis With(string settings)
        {
            RunData run = Run(100).Run;
            Dictionary<string, string> options = new() { ["settings"] = settings };
            return new RunAnalysis(run with { Manifest = run.Manifest with { Options = options } });
        }
    }

    [Fact]
    public void Two_sweeps_with_equal_options_get_a_curve_each()
    {
        (string, RunAnalysis)[] runs = [("old", Run(100)), ("old", Run(200)), ("new", Run(100)), ("new", Run(200))];

        Assert.Equal(["ECC, old", "ECC, new"], CurveLabels.Of(runs).Select(run => run.Label).Distinct());
    }

    [Fact]
    public void Labels_of_one_point_do_not_cover_each_other()
    {
        Axis axis = AxisScales.Linear("", 0, 1);
        TextMark label = new(0.5, 0.5, "16", Tone.Ink, Anchor.Above);

        TextMark[] placed = [.. PointLabels.Place(Enumerable.Repeat(label, 20), [], axis, axis, 200)];

        Assert.InRange(placed.Length, 2, 8);
        Assert.Distinct(placed);
    }

    private static RunAnalysis Run(double rate, double slowness = 1, VerdictKind verdict = VerdictKind.Valid) =>
        new(new FakeRun { Seconds = 2, Kills = 0, Rate = rate, Slowness = slowness, Verdict = verdict }.Build());
}
