using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Which failed tests continuous integration tries again.</summary>
[Concurrent]
public sealed class SecondTryTests
{
    [Fact]
    public async Task The_machine_is_blamed_only_for_its_own_causes_and_never_beside_a_crash_or_a_wrong_answer()
    {
        using var results = new ResultsDirectory();
        Assert.Equal(Culprit.Unknown, FailedRunsAttribute.CulpritOf(results.Root));

        // No machine keeps this limit.
        var nested = Path.Combine(results.Root, "series");
        await HarnessProcess.RunAsync(
            "run", "--strategy", "raft", "--nodes", "1", "--workload", "a", "--records", "10", "--rate", "200",
            "--warmup", "0s", "--duration", "1s", "--max-lag", "1us", "--no-report", "--results", nested);
        var run = Assert.Single(RunDirectory.List(nested));
        var late = run.ReadSummary()! with { Disturbance = null };
        var valid = late with { Verdict = VerdictKind.Valid, Causes = [] };
        var busy = new DisturbanceMetrics(2, 1, 0, [new DisturbedSpan(0, 1, 1, 0)]);

        Assert.Equal(Culprit.Machine, CulpritOf(late));
        Assert.Equal(Culprit.Machine, CulpritOf(valid with { Disturbance = busy }));
        Assert.Equal(Culprit.Unknown, CulpritOf(valid));
        CauseKind[] inexcusable =
        [
            CauseKind.NodeEnded, CauseKind.Crashed, CauseKind.OutOfMemory, CauseKind.KeysUnanswered,
            CauseKind.CorruptRead, CauseKind.PromiseBroken, CauseKind.AllowedAnomaly,
        ];
        foreach (var kind in inexcusable)
        {
            var failed = late.WithCauses(new Cause(kind, ""));
            Assert.Equal(Culprit.Product, CulpritOf(failed));
            Assert.Equal(Culprit.Product, CulpritOf(failed with { Disturbance = busy }));
        }

        Assert.Equal(Culprit.Product, CulpritOf(late with { Verdict = VerdictKind.Invalid, Disturbance = busy }));
        File.WriteAllText(run.SummaryPath, "{");
        Assert.Equal(Culprit.Product, FailedRunsAttribute.CulpritOf(results.Root));

        Culprit CulpritOf(Summary summary)
        {
            run.Write(summary);
            return FailedRunsAttribute.CulpritOf(results.Root);
        }
    }

    /// <summary>Each entry is a results directory: its blame, the id of its test, and the test's method.</summary>
    [Theory]
    [InlineData("1", "Machine 1 A", "A")]
    [InlineData("3", "Machine 1 A,Machine 2 A,Machine 3 B,Unknown 3 B", "A B")]
    [InlineData("1", "", "")]
    [InlineData("1", "Unknown 1 A", "")]
    [InlineData("1", "Machine 1 A,Product 1 A", "")]
    [InlineData("2", "Machine 1 A,Unknown 2 A", "")]
    [InlineData("2", "Machine 1 A,Machine 1 A", "")]
    [InlineData("4", "Machine 1 A,Machine 2 B,Machine 3 C,Machine 4 D", "")]
    public async Task Tests_get_a_second_try_only_if_the_machine_is_to_blame_for_each_of_a_few_failures(
        string failed, string entries, string expected)
    {
        Installed.Program("awk");
        using var directory = new ResultsDirectory();
        var list = Path.Combine(directory.Root, "failed-runs.tsv");
        File.WriteAllLines(list, entries.Replace(' ', '\t').Split(','));

        var methods = await Tool.MustAsync(Repository.Of(".ci", "may-retry"), [failed, list]);

        Assert.Equal(expected, methods.Trim().Replace('\n', ' '));
    }
}
