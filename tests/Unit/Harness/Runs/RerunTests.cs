using Testbed.Harness.Cli.Views;
using Testbed.Harness.Runs;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Which disturbed runs a command makes again, and how often.</summary>
public sealed class RerunTests : IDisposable
{
    private readonly ScratchDirectory _results = new();
    private int _made;

    public void Dispose() => _results.Dispose();

    /// <summary>A letter for each run that is made: disturbed or quiet.</summary>
    [Theory]
    [InlineData("qqq", "1 2 3")]
    [InlineData("qdqq", "1 3 4")]
    [InlineData("dddddddddd", "2 3 4 5 6 7 8 9 10")]
    [InlineData("dqqqd", "2 3 4 5")]
    [InlineData("ddqqqqdq", "2 3 4 5 6 8")]
    [InlineData("qqqqddq", "1 2 3 4 7")]
    public async Task One_repeat_is_free_and_four_quiet_runs_earn_another(string machine, string counted)
    {
        var reruns = new Reruns(PlainView.Quiet(TextWriter.Null));
        List<string> kept = [];
        while (_made < machine.Length)
        {
            kept.Add((await MakeAsync(reruns, run => machine[_made - 1] == 'd' ? Disturbed(run) : run)).RunId);
        }

        Assert.Equal(counted, string.Join(' ', kept));
        Assert.Equal(machine.Length - kept.Count, reruns.Count);
        Assert.Equal(kept.Order(), Directory.GetDirectories(_results.FullPath).Select(Path.GetFileName)
            .Where(name => name != Reruns.DirectoryName).Order());
    }

    [Theory]
    [InlineData(VerdictKind.Valid, 0, 0, true)]
    [InlineData(VerdictKind.Found, 0, 0, true)]
    [InlineData(VerdictKind.Found, 1, 0, false)]
    [InlineData(VerdictKind.Invalid, 0, 900, false)]
    [InlineData(VerdictKind.Unknown, 0, 0, false)]
    [InlineData(VerdictKind.Void, 0, 0, false)]
    [InlineData(VerdictKind.Void, 0, 900, true)]
    public async Task No_repeat_hides_a_finding(VerdictKind verdict, int lost, int lagMillis, bool isRepeated)
    {
        await MakeAsync(new Reruns(PlainView.Quiet(TextWriter.Null)), run => Disturbed(run) with
        {
            Verdict = verdict, Check = run.Check with { LostWrites = lost }, ScheduleLagP99Ns = lagMillis * 1_000_000L,
        });

        Assert.Equal(isRepeated ? 2 : 1, _made);
    }

    private static Summary Disturbed(Summary run) =>
        run with { Disturbance = new(2, 1.5, 0, [new(0, 1_000_000_000, 1.5, 0)]) };

    private async Task<Summary> MakeAsync(Reruns reruns, Func<Summary, Summary> change) =>
        (await reruns.MakeAsync(new RunOptions { ResultsRoot = _results.FullPath }, () =>
        {
            var summary = change(Sample.Summary($"{++_made}", complete: true));
            return Task.FromResult(new FinishedRun(
                Directory.CreateDirectory(_results.In(summary.RunId)).FullName, summary, "", "",
                new RunData { Manifest = Sample.Manifest(summary.RunId), Summary = summary }));
        })).Summary;
}
