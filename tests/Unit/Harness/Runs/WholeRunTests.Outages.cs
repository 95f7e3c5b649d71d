using System.Collections.Concurrent;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Operations;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed partial class WholeRunTests
{
    [Theory]
    [InlineData(1_000)]
    [InlineData(5_000)]
    public void A_store_that_drops_requests_has_one_failover_time(int timeoutMillis)
    {
        var isDropped = new ConcurrentDictionary<KvOperation, bool>();
        _store.Millis = operation =>
        {
            isDropped[operation] = !_host.IsServing(1);
            return isDropped[operation] ? timeoutMillis : 1;
        };
        _store.Data.Script = operation => isDropped[operation] ? Outcome.Unknown : null;

        var (summary, directory) = Run(With("kill:n1@2s for 1s"));

        var outage = Assert.Single(summary.Outages!);
        var findings = new RunAnalysis(RunData.Load(directory.FullPath));
        Assert.InRange(outage.LengthNs / Milli, 1_250, 1_400);
        Assert.All([summary.Faults[0].WriteStallNs, findings.WriteStallNs], each => Assert.Equal(outage.WriteNs, each));
        Assert.Equal(new KeyOutageMetrics(outage.ReadNs, outage.WriteNs), summary.KeyOutage);
        Assert.Equal(outage.WriteNs, summary.Faults[0].UnavailableWriteNs);
        Assert.Equal(findings.Attempted - findings.Good, outage.Failed);
        Assert.Contains("after kill n1; n1 not answering", Assert.Single(OutageBlocks.Sentences(findings, 1)),
            StringComparison.Ordinal);
        Assert.Equal([outage], Assert.Single(Incidents.Of(summary, rows: [])).Outages);
        Assert.Matches(@"^VALID  1 of 3 nodes was killed\. Down for 1\.\d\d s at \d\d:\d\d:\d\d UTC\. \d+ % of the operations did not succeed\. "
            + @"No lost write was seen\. The p99 of \w+ was ", "VALID  " + RunHeadline.Of(findings).Whole);
    }

    [Theory]
    [InlineData(6_000, VerdictKind.Valid)]
    [InlineData(8_500, VerdictKind.Void)]
    public void A_late_fault_says_why_and_voids_the_run_if_the_load_has_ended(int foundMillis, VerdictKind expected)
    {
        After(PhaseNames.Steady, 100, () => _host.Says = _ => new() { ["role"] = "follower" });
        After(PhaseNames.Steady, foundMillis, () => _host.Says = _ => []);

        var (summary, directory) = Run(With("kill:leader@5s for 1s"));

        Assert.Equal(expected, summary.Verdict);
        Assert.Contains("because no primary was found for", SummaryForms.Render(RunData.Load(directory.FullPath), width: 999),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_fault_after_the_last_operation_voids_the_run()
    {
        var (summary, _) = Run(With("pause:n1@7.5s for 200ms") with { RatePerSecond = 1 });

        Assert.Equal(CauseKind.FaultHadNoEffect, Assert.Single(VerdictTable.Deciding(summary.Causes)).Kind);
    }
}
