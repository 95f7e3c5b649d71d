using Testbed.Evaluation;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public class SummaryTextTests
{
    [Fact]
    public void No_line_is_wider_than_asked_except_paths_and_commands()
    {
        foreach (RunData run in new[] { new FakeRun().Build(),
            new FakeRun(3) { Verdict = VerdictKind.Invalid, Gap = true,
            WriteOperation = "read-modify-write" }.Build(
                ) })
        {
            foreach (int width in new[] { 80, 100 })
            {
                string[] lines = SummaryForms.Render(run, width: width).Split('\n');
                string[] prose = [.. lines.Where(l =>
                    !l.StartsWith("report ", StringComparison.Ordinal)
                        && !l.Contains("p99.9", StringComparison.Ordinal))];
                Assert.InRange(lines.Length, 25, 70);
                Assert.All(prose.Where(l =>
                    !l.StartsWith("read", StringComparison.Ordinal)
                        && !l.StartsWith("n", StringComparison.Ordinal)),
                    l => Assert.True(l.Length <= width, l));
                Assert.All(lines, l => Assert.True(l.Length <= 100, l));
            }
        }
    }

    [Theory]
    [InlineData("aot")]
    [InlineData("readytorun")]
    [InlineData("jit")]
    [InlineData("")]
    public void How_the_nodes_were_compiled_is_said_in_words(string build)
    {
        RunData run = new FakeRun().Build();

        Wording.Hold(RunWords.Setting(run.Manifest with { NodeBuild = build }));
    }

    [Theory]
    [InlineData(60)]
    [InlineData(80)]
    [InlineData(97)]
    [InlineData(100)]
    public void A_line_never_breaks_between_a_number_and_its_unit(int width)
    {
        string text = SummaryForms.Render(new FakeRun { Gap = true }.Build(), width: width);

        Assert.DoesNotMatch("[0-9]\n +(ns|us|ms|s|B|kB|MB|%)\\b", text);
    }

    [Theory]
    [InlineData("ecc", 5, 3, 2, "ECC (5,3), tolerates 2 failed nodes;")]
    [InlineData("ecc", 9, 6, 3, "ECC (9,6), tolerates 3 failed nodes (Raft with 9 nodes: 4);")]
    [InlineData("raft", 9, 1, 4, "Raft, 9 nodes, tolerates 4 failed nodes;")]
    [InlineData("raft", 0, 1, 0, "Raft, no nodes started; workload")]
    public void A_code_that_tolerates_less_than_Raft_is_said_to(
        string strategy, int nodes, int elements, int tolerance, string expected)
    {
        RunData run = new FakeRun { Strategy = strategy }.Build();
        run = run with
        {
            Manifest = run.Manifest with { Nodes = nodes, DataElements = elements, Tolerance = tolerance },
        };

        Assert.Contains(expected, SummaryForms.Render(run), StringComparison.Ordinal);
    }

    [Fact]
    public void It_ends_with_the_command_that_runs_it_again_with_its_seed()
    {
        RunData run = new FakeRun().Build();
        run = run with { Manifest = run.Manifest with { Argv = ["run", "--name", "it's"] } };

        Assert.EndsWith("harness run --name 'it'\\''s' --seed 42\n", SummaryForms.Render(run),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Control_characters_from_outside_do_not_reach_the_terminal()
    {
        RunData run = new FakeRun().Build();
        run = run with { Summary = run.Summary with { Notes = ["\u001b[2Jgone\u2028away"] } };

        Assert.DoesNotContain('\u001b', SummaryForms.Render(run));
        Assert.DoesNotContain('\u2028', SummaryForms.Render(run));
    }

    [Theory]
    [InlineData(0, "0 s")]
    [InlineData(999, "999 ns")]
    [InlineData(1_234, "1.23 us")]
    [InlineData(999_600, "1.00 ms")]
    [InlineData(12_000_000, "12.0 ms")]
    [InlineData(1_500_000_000, "1.50 s")]
    [InlineData(3_600_000_000_000, "3,600 s")]
    public void Durations_have_three_digits_and_a_unit(long nanos, string text) =>
        Assert.Equal(text, Units.Nanos(nanos));

    [Fact]
    public void Missing_metrics_are_a_dash()
    {
        Assert.Equal("-", Units.Nanos(null));
        Assert.Equal("-", Units.Bytes(double.NaN));
        Assert.Equal("-", Units.Times(double.PositiveInfinity));
        Assert.Equal("-", Units.Percent(null));
        Assert.Equal("-", Units.Rate(null));
    }
}
