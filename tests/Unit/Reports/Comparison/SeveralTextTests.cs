using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>More than two systems side by side.</summary>
public sealed class SeveralTextTests
{
    private const string Note = "store: keeps all versions.";

    [Fact]
    public void A_run_with_wrong_answers_is_named_above_the_metrics()
    {
        SeveralModel model = new([Runs("raft"), Runs("ecc"), Runs("store", VerdictKind.Invalid)]);

        Assert.StartsWith(
            "A RUN IS INVALID  ", PlainWriter.Write(SeveralDocument.Of(model)), StringComparison.Ordinal);
    }

    [Fact]
    public void What_differs_is_told_in_whole_sentences()
    {
        RunData[] larger = Runs("ecc");
        larger[0] = larger[0] with { Manifest = larger[0].Manifest with { Nodes = 7 } };

        Assert.Contains(
            "\ncaution: the number of nodes differs: 5 / 7\n",
            PlainWriter.Write(SeveralDocument.Of(new SeveralModel([Runs("raft"), larger, Runs("store")]))),
            StringComparison.Ordinal);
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
