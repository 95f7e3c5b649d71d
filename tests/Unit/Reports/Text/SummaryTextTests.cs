using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public class SummaryTextTests
{
    [Fact]
    public void The_verdict_comes_first_with_its_reason()
    {
        string text = SummaryText.Render(new FakeRun().Build());

        Assert.StartsWith("VALID  all 60,012 operations on 9,931 keys are linearizable", text,
            StringComparison.Ordinal);
    }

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
                string[] lines = SummaryText.Render(run, width).Split('\n');
                string[] prose = [.. lines.Where(l =>
                    !l.StartsWith("report ", StringComparison.Ordinal)
                        && !l.Contains("p99.9", StringComparison.Ordinal))];
                Assert.InRange(lines.Length, 25, 60);
                Assert.All(prose.Where(l =>
                    !l.StartsWith("read", StringComparison.Ordinal)
                        && !l.StartsWith("n", StringComparison.Ordinal)),
                    l => Assert.True(l.Length <= width, l));
                Assert.All(lines, l => Assert.True(l.Length <= 100, l));
            }
        }
    }

    [Fact]
    public void What_a_store_promises_instead_stands_below_its_run()
    {
        RunData run = new FakeRun().Build();
        SystemFacts facts = new() { Title = "Cache", Notes = "Cache: a write counts once one node has it." };
        string text = SummaryText.Render(
            run with { Manifest = run.Manifest with { Nodes = 1, SystemFacts = facts } });

        Assert.Contains("\nnote      Cache: a write counts once one node has it.\n", text, StringComparison.Ordinal);
        Assert.Contains("\nCache, 1 node, tolerates", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("aot", "nodes built ahead of time; seed")]
    [InlineData("readytorun", "nodes compiled in advance; seed")]
    [InlineData("jit", "nodes compiled at run time; seed")]
    [InlineData("", "process cluster; seed")]
    public void How_the_nodes_were_compiled_is_said_in_words(string build, string words)
    {
        RunData run = new FakeRun().Build();

        Assert.Contains(words, SummaryText.Setting(run.Manifest with { NodeBuild = build }),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_counterexample_stands_between_blank_lines()
    {
        RunData run = new FakeRun { Verdict = VerdictKind.Invalid }.Build();
        run = run with
        {
            Summary = run.Summary with
            {
                Check = run.Summary.Check with { Counterexample = "Key 7: stale read." },
            },
        };

        Assert.Contains(
            "\n\ncounterexample\n  Key 7: stale read.\n\n", SummaryText.Render(run), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(60)]
    [InlineData(80)]
    [InlineData(97)]
    [InlineData(100)]
    public void A_line_never_breaks_between_a_number_and_its_unit(int width)
    {
        string text = SummaryText.Render(new FakeRun { Gap = true }.Build(), width);

        Assert.DoesNotMatch("[0-9]\n +(ns|us|ms|s|B|kB|MB|%)\\b", text);
    }

    [Theory]
    [InlineData("ecc", 5, 3, 2, "ECC (5,3), tolerates 2;")]
    [InlineData("ecc", 9, 6, 3, "ECC (9,6), tolerates 3 (Raft with 9 nodes: 4);")]
    [InlineData("raft", 9, 1, 4, "Raft, 9 nodes, tolerates 4;")]
    [InlineData("raft", 0, 1, 0, "Raft, no nodes started; workload")]
    public void A_code_that_tolerates_less_than_Raft_is_said_to(
        string strategy, int nodes, int elements, int tolerance, string expected)
    {
        RunData run = new FakeRun { Strategy = strategy }.Build();
        run = run with
        {
            Manifest = run.Manifest with { Nodes = nodes, DataElements = elements, Tolerance = tolerance },
        };

        Assert.Contains(expected, SummaryText.Render(run), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_took_a_snapshot_to_catch_up_is_said_to() =>
        Assert.Contains("caught up 420 ms later by a snapshot",
            string.Join(' ', SummaryText.Render(new FakeRun { Strategy = "raft" }.Build()).Split(
                (char[]?)null, StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);

    [Fact]
    public void Around_the_faults_it_says_who_died_came_back_and_what_clients_got()
    {
        string text = SummaryText.Render(new FakeRun { Gap = true }.Build());

        Assert.Contains(
            "n1 killed at 10.0 s (noticed within 100 ms, served again within 900 ms), back at 20.1 s, caught up "
            + "420 ms later",
            string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)),
            StringComparison.Ordinal);
        Assert.DoesNotContain("served again", SummaryText.Render(new FakeRun().Build()), StringComparison.Ordinal);
        Assert.Contains("while 2 nodes were down (9.0 s): ", text, StringComparison.Ordinal);
        Assert.Contains("longest time a client got no answer: reads ", text, StringComparison.Ordinal);
        Assert.Contains(", writes 800 ms\n", text, StringComparison.Ordinal);
        Assert.Contains("full goodput and latency again within 1.50 s of the fault", text,
            StringComparison.Ordinal);
        Assert.Contains("lost at least 0 of 3,021 acknowledged", text, StringComparison.Ordinal);
        Assert.Contains("unknown 4: 1 took effect, 3 were never seen", text, StringComparison.Ordinal);
        Assert.Contains("(theory 1.67x)", text, StringComparison.Ordinal);
    }

    [Fact]
    public void It_ends_with_the_command_that_runs_it_again_with_its_seed()
    {
        RunData run = new FakeRun().Build();
        run = run with { Manifest = run.Manifest with { Argv = ["run", "--name", "it's"] } };

        Assert.EndsWith("harness run --name 'it'\\''s' --seed 42\n", SummaryText.Render(run),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_violation_brings_its_counterexample()
    {
        string text = SummaryText.Render(new FakeRun { Verdict = VerdictKind.Invalid }.Build());

        Assert.StartsWith("INVALID  ", text, StringComparison.Ordinal);
        Assert.Contains("  read of w0 [2.201 s, 2.202 s]", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_fault_that_was_not_applied_is_named_so()
    {
        RunData run = new FakeRun { Kills = 1 }.Build();
        run = run with { Faults =
            [run.Faults[0] with { AppliedNs = null, HealedNs = null, Evidence = "no such process" }] };

        Assert.Contains("kill of n1 wanted at 10.0 s was NOT applied: no such process",
            SummaryText.Render(run), StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_that_came_back_empty_are_named_with_the_time_and_what_they_read()
    {
        RunData run = new FakeRun().Build();
        run = run with
        {
            Summary = run.Summary with
            {
                Rebuilds =
                [
                    new RebuildFigures(1, "n1", "ready", 256, 256, 420_000_000, 3_420_000, 10_300_000, 3.012),
                    new RebuildFigures(2, "n3", "lost", 7, 256, null, 0, 0, null),
                ],
            },
        };

        string text = SummaryText.Render(run);
        Assert.Contains(
            "rebuilds  n1 came back empty, full redundancy after 420 ms: read 10.3 MB for 3.42 MB of", text,
            StringComparison.Ordinal);
        Assert.Contains(" 3.01x\n", text, StringComparison.Ordinal);
        Assert.Contains("          n3 came back empty, LOST at the end, votes in 7 of 256 slots\n", text,
            StringComparison.Ordinal);
        string page = RunPage.Render(new Findings(run), []);
        Assert.Contains("full redundancy after", page, StringComparison.Ordinal);
        Assert.Contains("7 of 256", page, StringComparison.Ordinal);
        Assert.DoesNotContain("full redundancy after",
            RunPage.Render(new Findings(new FakeRun().Build()), []), StringComparison.Ordinal);
    }

    [Fact]
    public void It_says_how_many_more_nodes_could_have_failed_and_how_an_upgrade_went()
    {
        RunData run = new FakeRun().Build();
        run = run with
        {
            Summary = run.Summary with
            {
                Budget = new BudgetFigures(new BudgetSpan(2, 0, 10_100_000_000), new BudgetSpan(2, 2, 0)),
                Upgrade = new UpgradeFigures("0123abc4567", "89abcde4567.5f", 5, 5, 21_500_000_000, 2_000_000_000),
            },
        };

        string text = string.Join(
            ' ', SummaryText.Render(run).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("2 more nodes could have failed before clients noticed; fewer for 10.1 s, at worst none", text,
            StringComparison.Ordinal);
        Assert.Contains("2 more nodes could have failed before data were lost, at any time", text,
            StringComparison.Ordinal);
        Assert.Contains("5 of 5 nodes went to another build one by one from 0123abc to 89abcde.5f, in 21.5 s; "
            + "the slowest held its share again 2.00 s after it served", text, StringComparison.Ordinal);

        Summary worse = run.Summary with
        {
            Budget = new BudgetFigures(
                new BudgetSpan(2, -1, 800_000_000), new BudgetSpan(1, -1, 10_100_000_000)),
            Upgrade = run.Summary.Upgrade! with { From = "unknown" },
        };
        text = string.Join(' ', SummaryText.Render(run with { Summary = worse })
            .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("fewer for 800 ms, at worst clients noticed", text, StringComparison.Ordinal);
        Assert.Contains("fewer for 10.1 s, at worst data were lost", text, StringComparison.Ordinal);
        Assert.Contains("one by one to 89abcde.5f, in 21.5 s", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_run_that_measured_nothing_says_so()
    {
        RunData run = FakeRun.Nothing();

        string text = SummaryText.Render(run);

        Assert.Contains("no operation was measured", text, StringComparison.Ordinal);
        Assert.Contains("faults    none planned", text, StringComparison.Ordinal);
        Assert.Contains("stored    nothing", text, StringComparison.Ordinal);
        Assert.DoesNotContain("NaN", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Control_characters_from_outside_do_not_reach_the_terminal()
    {
        RunData run = new FakeRun().Build();
        run = run with { Summary = run.Summary with { Notes = ["\u001b[2Jgone\u2028away"] } };

        Assert.DoesNotContain('\u001b', SummaryText.Render(run));
        Assert.DoesNotContain('\u2028', SummaryText.Render(run));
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
    public void Missing_figures_are_a_dash()
    {
        Assert.Equal("-", Units.Nanos(null));
        Assert.Equal("-", Units.Bytes(double.NaN));
        Assert.Equal("-", Units.Times(double.PositiveInfinity));
        Assert.Equal("-", Units.Percent(null));
        Assert.Equal("-", Units.Rate(null));
    }
}
