using System.Collections.Concurrent;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Reports;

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
        var findings = new Findings(RunData.Load(directory.FullPath));
        Assert.InRange(outage.LengthNs / Milli, 1_250, 1_400);
        Assert.All([summary.Faults[0].WriteStallNs, findings.WriteStallNs], each => Assert.Equal(outage.WriteNs, each));
        Assert.InRange(summary.KeyOutage!.WriteNs, 1, outage.WriteNs);
        Assert.Equal(findings.Attempted - findings.Good, outage.Failed);
        Assert.Contains("after kill n1; n1 not answering", OutageText.Sentence(outage, 0, findings.Run.Faults),
            StringComparison.Ordinal);
    }
}
