using Testbed.Harness.Machine;
using Testbed.Harness.Planning;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed partial class FailoverRunTests
{
    [Fact]
    public void A_trigger_that_times_out_keeps_its_output_for_the_owner()
    {
        _shell = async (command, stop) =>
        {
            await Task.WhenAny(Task.Delay(TimeSpan.FromHours(1), _time, stop));
            return new ProgramResult(-1, "running " + command, "") { IsStopped = true };
        };

        var run = Run("--trigger=redis-cli -a hunter2 failover", "--failover-wait=10s");

        var files = new PrivateFiles(run.Run.Manifest.RunId);
        Assert.Contains("did not finish within", run.Summary.VerdictReason, StringComparison.Ordinal);
        Assert.EndsWith("running redis-cli -a hunter2 failover\nstopped\n", File.ReadAllText(files.TriggerLog), StringComparison.Ordinal);
        Assert.Equal(0, OperatingSystem.IsWindows() ? 0 : (int)File.GetUnixFileMode(files.DirectoryPath) & 0b111_111);
    }

    [Theory]
    [InlineData(18, false, "the trigger failed with exit code 18; it printed 'refused'")]
    [InlineData(-1, true, "the trigger did not finish within")]
    public void A_failed_trigger_is_reported_once_and_as_soon_as_it_ends(int code, bool isStopped, string words)
    {
        _shell = (_, _) => Task.FromResult(new ProgramResult(code, "refused", "") { IsStopped = isStopped });

        Run("--trigger=switch");

        var told = Assert.Single(_view.Events, each => each.Text.StartsWith(words, StringComparison.Ordinal));
        Assert.InRange(told.Seconds - _view.Events[0].Seconds, 0, 0.1);
    }

    [Fact]
    public void A_trigger_replaces_the_kill()
    {
        _shell = async (_, cancel) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _time, cancel);
            _leader = (_leader + 1) % 3;
            return new ProgramResult(0, "switched", "");
        };

        var run = Run("--failovers=2", "--trigger=switch");

        Assert.Equal((VerdictKind.Valid, 3), (run.Summary.Verdict, _host.Launches.Count));
        Assert.Equal(["n1", "n2"], run.Summary.Failovers!.Attempts.Select(each => each.Successor));
        Assert.Equal(2, run.Text.Split("the trigger command was started at ").Length - 1);
        Assert.DoesNotContain("requested on", run.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "succeeded, but nobody took over from n0 within 30s")]
    [InlineData(7, "failed with exit code 7")]
    public void A_failing_or_idle_trigger_is_void_and_only_the_terminal_shows_its_output(int code, string how)
    {
        _shell = (_, _) => Task.FromResult(new ProgramResult(code, "", "plum42tree"));

        var run = Run("--trigger=curl -H 'X-Any: k7Qp2mZ9'");

        Assert.Equal(CauseKind.NoFailover, Assert.Single(VerdictTable.Deciding(run.Summary.Causes)).Kind);
        Assert.Contains(how, run.Summary.VerdictReason, StringComparison.Ordinal);
        Assert.Single(_view.Events, each => each.Text.Contains("plum42tree", StringComparison.Ordinal));
        Assert.All(
            Directory.GetFiles(run.DirectoryPath, "*", SearchOption.AllDirectories).Select(File.ReadAllText),
            text => Assert.DoesNotMatch("curl|k7Qp2mZ9|plum42tree", text));
    }
}
