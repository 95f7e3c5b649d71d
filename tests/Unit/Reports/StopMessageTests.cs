using Testbed.Evaluation;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Nodes of an attached store that go down although the run injects no fault.</summary>
public sealed class StopMessageTests
{
    private static readonly RunData Calm = new FakeRun { Kills = 0 }.Build();

    [Theory]
    [InlineData("uudddu", "n1 went down at 2.0 s, and was back after 3.0 s")]
    [InlineData("ud??u", "n1 went down at 1.0 s, and was back after 3.0 s")]
    [InlineData("uduuddu", "n1 went down at 1.0 s, and was back after 1.0 s", "n1 went down at 4.0 s, and was back after 2.0 s")]
    [InlineData("uud?", "n1 went down at 2.0 s, and did not return")]
    [InlineData("u??u")]
    [InlineData("dduu")]
    public void Each_stop_is_listed_but_neither_silence_nor_a_late_start(string states, params string[] sentences)
    {
        RunAnalysis findings = new(Attached(states));
        string text = PlainWriter.Write(RunDocument.Of(findings.Run, withCharts: false), 200);
        string screen = ScreenSummary.Of(findings.Run, 200);

        Assert.Equal(sentences.Length, findings.Stops.Count);
        Assert.All(sentences, sentence => Assert.Contains(sentence, text, StringComparison.Ordinal));
        Assert.All(sentences, sentence => Assert.Contains(sentence, screen, StringComparison.Ordinal));
        Assert.Equal(sentences.Length > 0, RunHeadline.Of(findings).Whole.Contains("1 node went down", StringComparison.Ordinal));

        // The count of restarts comes between the state and the CPU time.
        Assert.Matches(sentences.Length > 0 ? @"\nn1 +up +4\.5 s" : @"\nn1 +up +0 +4\.5 s", text);
        Assert.Matches(@"\nn2 +up +0 ", text);
    }

    [Fact]
    public void Only_a_stop_away_from_the_faults_of_the_run_is_news()
    {
        RunData run = Attached("uudduuuuuuuuuuudu");
        (long start, long end) = (run.Nodes[1].TNs, run.Nodes[4].TNs);
        run = run with { Faults = [new FaultRow(1, "kill", "n1", start, start, start, end, end, "", "")] };

        Assert.Equal(run.Nodes[^2].TNs, Assert.Single(new RunAnalysis(run).Stops).Period.From);
    }

    /// <param name="states">The state of n1 in each second: up, down or unknown.</param>
    private static RunData Attached(string states)
    {
        long start = new RunAnalysis(Calm).Clock.Nanos(0);
        return Calm with
        {
            Manifest = Calm.Manifest with { Cluster = "attach" },
            Nodes =
            [
                .. states.Select((state, second) => Calm.Nodes[0] with
                {
                    TNs = start + (second * 1_000_000_000L),
                    State = state switch { 'u' => "up", 'd' => "down", _ => "unknown" },
                }),
            ],
        };
    }
}
