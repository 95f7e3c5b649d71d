using System.Text;
using System.Text.Json;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class IsolationReportTests
{
    private const string LostUpdate = """
        {:type :ok, :process 0, :value [[:append :x 1]]}
        {:type :ok, :process 1, :value [[:r :x [1]] [:append :x 2]]}
        {:type :ok, :process 2, :value [[:r :x [1]] [:append :x 3]]}
        """;

    [Fact]
    public void Every_form_of_a_stored_run_has_the_strongest_level_and_the_edges_of_the_cycle()
    {
        var history = HistoryReader.Read(
            new MemoryStream(Encoding.UTF8.GetBytes(LostUpdate)), "h", new() { Model = HistoryModel.ListAppend });
        var check = HistoryCheck.Run(history, cancel: TestContext.Current.CancellationToken);
        var judged = new PromiseCheck(check, Promises.Nothing.With(Promise.SnapshotIsolation), null, null);
        var written = RunDirectory.TextOf(Sample.Summary("r", complete: true) with
        {
            Verdict = VerdictKind.Invalid, Promises = judged.Findings, Isolation = check.Isolation,
            Check = check.ToMetrics() with { Counterexample = judged.Example },
        });
        var run = new RunData
        {
            Manifest = Sample.Manifest("r"),
            Summary = JsonSerializer.Deserialize(written, ResultsJson.Default.Summary)!,
        };
        var anomaly = run.Summary.Isolation!.Anomalies[0];
        var page = HtmlWriter.Write(RunDocument.Of(run, withCharts: false));

        Assert.Equal([Promise.SnapshotIsolation], judged.Broken.Select(finding => finding.Promise));
        Assert.Equal(Isolation.ReadCommitted, run.Summary.Isolation.Strongest);
        Assert.Equal("lost-update", anomaly.Kind);
        Assert.Equal(Enumerable.Repeat(new DependencyEntry(DependencyKind.ReadWrite, ":x", 0, 1), 2), anomaly.Cycle);
        Assert.Contains("<svg class=\"cycle\"", page, StringComparison.Ordinal);
        string?[] forms = [page, SummaryForms.Render(run, width: 200), SummaryForms.Cases(run)[0].Output];
        foreach (var sentence in anomaly.Explanation.Append(IsolationText.Strongest(run.Summary.Isolation)))
        {
            Assert.All(forms, form => Assert.Contains(sentence, form, StringComparison.Ordinal));
        }
    }
}
