using Testbed.Evaluation;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>More than two systems side by side.</summary>
public sealed class SeveralTextTests
{
    private const string Note = "store: keeps all versions.";

    [Fact]
    public void A_run_with_wrong_answers_is_named_above_the_metrics()
    {
        Assert.StartsWith(
            "A RUN IS INVALID  ", Text(Runs("raft"), Runs("ecc"), Runs("store", VerdictKind.Invalid)),
            StringComparison.Ordinal);
    }

    [Fact]
    public void What_differs_is_told_in_whole_sentences()
    {
        RunData[] larger = Runs("ecc");
        larger[0] = larger[0] with { Manifest = larger[0].Manifest with { Nodes = 7 } };

        Wording.HoldLine(Text(Runs("raft"), larger, Runs("store")), "number of nodes");
    }

    private static string Text(params RunData[][] sides)
    {
        using ScratchDirectory directory = new();
        return SweepTests.Several(directory.FullPath, sides);
    }

    private static RunData[] Runs(string system, VerdictKind verdict = VerdictKind.Valid)
    {
        RunData run = new FakeRun { Seconds = 6, Strategy = system, Verdict = verdict }.Build();
        return
        [
            system != "store" ? run : run with
            {
                Manifest = run.Manifest with
                {
                    SystemFacts = new SystemFacts { Title = "store", IsLinearizable = true, Notes = Note },
                },
            },
        ];
    }
}
