using System.Text;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Series.Hunting;
using Testbed.Operations;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Runs;

public sealed partial class WholeRunTests
{
    private TestRun WithScans => Options with
    {
        Workload = "e", DurationNanos = Second,
        Spec = Options.Spec.With(Flags.Properties, HuntLoad.Scans.PropertiesWithout([])),
    };

    [Fact]
    public void The_verdict_says_that_scans_were_checked_and_an_earlier_run_says_that_they_were_not()
    {
        var (summary, directory) = Run(WithScans with { FailFast = true });

        Assert.EndsWith(
            $"reads and writes are linearizable; {summary.Check.Scans!.Answered} scans are linearizable key by key",
            summary.VerdictReason, StringComparison.Ordinal);
        Assert.DoesNotContain("not checked", Line(), StringComparison.Ordinal);
        directory.Write(summary with { Promises = [], Check = summary.Check with { Scans = null } });
        Assert.Contains("scans were not checked", Line(), StringComparison.Ordinal);

        string Line() => SummaryLine.Of(RunData.Load(directory.FullPath));
    }

    [Theory]
    [InlineData("skips", true, "did not get the key in a scan .* wrote .* The scan asked for")]
    [InlineData("skips", false, "did not get the key in a scan")]
    [InlineData("old", true, @"read \S+ in a scan .* overwritten .* wrote ")]
    [InlineData("deleted", true, @"read \S+ in a scan .* deleted the key")]
    [InlineData("reversed", true, "keys out of order.* after key")]
    [InlineData("repeats", true, "duplicate key.* twice")]
    [InlineData("unlimited", true, "too many records")]
    public async Task A_broken_scan_is_explained_and_fails_only_its_own_promise(
        string bug, bool isPromised, string explanation)
    {
        _store.Promises = isPromised ? Promises.Linearizable.With(Promise.LinearizableScans) : Promises.Linearizable;
        var seen = new SortedDictionary<string, KvEntry>(StringComparer.Ordinal);
        _store.Data.Scan = (start, limit, records) => bug switch
        {
            "skips" => records.Where((_, index) => index != 2).Take(limit),
            "old" => records.Take(limit).Select(each => seen.TryAdd(Name(each), each) ? each : seen[Name(each)]),
            "deleted" => WithDeleted(start, records).Take(limit),
            "reversed" => records.Take(limit).Reverse(),
            "repeats" => records.Take(1).Concat(records).Take(limit),
            _ => records,
        };
        var (summary, directory) = Run(WithScans);

        Assert.Equal(isPromised ? VerdictKind.Invalid : VerdictKind.Found, summary.Verdict);
        Assert.Equal(Promise.LinearizableScans, Assert.Single(summary.Promises, each => each.Held == false).Promise);
        Assert.Matches(explanation, summary.Check.Counterexample);
        Assert.True(File.Exists(directory.TimelinePath));

        using var cli = new CliRun();
        Assert.Equal(summary.ExitCode, await cli.Run("check", directory.FullPath));
        Assert.StartsWith(summary.Verdict.Word(), cli.Out, StringComparison.Ordinal);
        Assert.Contains(summary.Check.Counterexample!, cli.Out, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Invalid, await cli.Run("check", directory.HistoryPath));

        static string Name(KvEntry entry) => Encoding.ASCII.GetString(entry.Key.Span);

        IEnumerable<KvEntry> WithDeleted(string start, IEnumerable<KvEntry> records)
        {
            records.ToList().ForEach(each => seen[Name(each)] = each);
            return seen.Values.Where(each => string.CompareOrdinal(Name(each), start) >= 0);
        }
    }
}
