using Testbed.Faults;

namespace Testbed.Tests.Unit.Faults;

/// <summary>Faults that come again, in other parts of a run, or two at a time.</summary>
public sealed class FaultTimingTests
{
    private const long Second = 1_000_000_000;

    private static readonly FaultLimits Limits = new()
    {
        Strategy = "raft", Nodes = 5, Tolerance = 2, DurationNanos = 30 * Second, WarmupNanos = 5 * Second,
        ClusterName = "raft (5 nodes)", HasLeader = true,
    };

    [Theory]
    [InlineData("kill:any@20s for 1s every 4s", "20-21 24-25 28-29")]
    [InlineData("kill:any@20s every 4s", "20-22 24-26 28-30")]
    [InlineData("kill:any@2s for 1s every 5s until 13s", "2-3 7-8 12-13")]
    [InlineData("pause:n1@27s for 1s every 2s", "27-28 29-30")]
    [InlineData("kill:n1@1s every 60s for 5s", "1-6")]
    public void A_repeated_fault_comes_as_often_as_there_is_room(string text, string times) =>
        Assert.Equal(times, Times(Compile(text)));

    [Fact]
    public void What_ends_at_once_can_come_again_too()
    {
        var plan = Compile("restart:any@20s every 4s");
        Assert.Equal([20, 24, 28], plan.Faults.Select(fault => fault.AtNanos / Second));
        Assert.All(plan.Faults, fault => Assert.Equal(fault.AtNanos + 1, fault.HealAtNanos));
    }

    [Fact]
    public void Faults_of_other_phases_count_from_their_beginning_and_come_first_and_last_in_the_plan()
    {
        var plan = Compile(
            "kill:n1@2s for 1s in drain", "kill:n1@2s for 1s", "kill:n1@1s for 4s in warm-up", "kill:n1@2s in load");
        Assert.Equal(
            [FaultPhase.Load, FaultPhase.WarmUp, FaultPhase.Measured, FaultPhase.Drain],
            plan.Faults.Select(fault => fault.Phase));
        Assert.Equal([1, 2, 3, 4], plan.Faults.Select(fault => fault.Id));
        Assert.Equal("2- 1-5 2-3 2-3", Times(plan));
    }

    [Fact]
    public void A_fault_that_outlasts_the_warm_up_keeps_its_node_from_the_faults_of_the_measured_time()
    {
        string[] lasting = ["kill:n0@3s in warm-up", "kill:n1@4s in warm-up"];
        var plan = Compile(Limits with { Nodes = 3, AllowOutage = true }, ["kill:any@1s for 1s", .. lasting]);

        Assert.Equal("3- 4- 1-2", Times(plan));
        Assert.Equal(FaultTarget.Node(2), plan.Faults[2].Target);
        Assert.Contains("3 of 5 nodes", Refusal(Limits, [.. lasting, "kill:n2@9s"]), StringComparison.Ordinal);
        Assert.Contains("n0 is already affected", Refusal(Limits, lasting[0], "pause:n0@9s"), StringComparison.Ordinal);
    }

    [Fact]
    public void Of_a_fault_that_is_repeated_in_a_phase_without_a_known_end_only_the_first_must_come()
    {
        var faults = Compile("kill:any@0s for 1s every 10s in load").Faults;
        Assert.Equal(6, faults.Count);
        Assert.Equal([false, true, true, true, true, true], faults.Select(fault => fault.IfPossible));
        Assert.All(Compile("kill:any@0s for 1s every 10s").Faults, fault => Assert.False(fault.IfPossible));
    }

    [Fact]
    public void A_node_can_be_under_two_faults_where_one_cuts_its_links_and_the_other_lets_it_work()
    {
        var docker = Limits with { Tolerance = 1 };
        Assert.Equal(2, Compile(docker, "partition:n1@1s for 5s", "throttle:n1@2s for 2s").Faults.Count);
        Assert.Equal(10, Compile("slow-link:all@1s for 1s", "starve:all@1s for 1s").Faults.Count);
        Assert.All(
            (string[])["kill:n1@2s for 2s", "pause:n1@2s for 2s", "isolate:n1@2s for 2s"],
            other => Wording.Hold(Refusal(Limits, "partition:n1@1s for 5s", other)));
    }

    [Theory]
    [InlineData("kill:n1@1s for 5s every 3s")]
    [InlineData("kill:any@1s every 10ms")]
    [InlineData("kill:any@1s until 9s")]
    [InlineData("kill:any@9s for 3s every 5s until 11s")]
    [InlineData("kill:any@1s in steady")]
    [InlineData("kill:any@1s every often")]
    [InlineData("kill:any@6s in warm-up")]
    [InlineData("kill:any@61s in load")]
    [InlineData("kill:any@1s if needed")]
    [InlineData("kill:any@1s every 5s every 6s")]
    public void What_cannot_come_so_is_refused_with_the_reason(string text) =>
        Wording.Hold(Refusal(Limits, text));

    [Fact]
    public void More_faults_than_a_plan_takes_are_refused_before_they_are_made() => Assert.Equal(
        "a plan cannot have more than 10000 faults",
        Refusal(Limits with { DurationNanos = 700_000 * Second }, "restart:any@0s every 100ms"));

    [Fact]
    public void A_plan_written_as_text_or_as_JSON_is_read_as_the_same_with_every_value_of_every_kind()
    {
        static double Between(FaultArgument each) => each.IsSwitch ? each.Max : (each.Default + each.Max) / 2;
        foreach (var kind in FaultKinds.All)
        {
            var limits = Limits;
            var plain = Compile(limits, $"{kind}:n1@1s for 2s");
            var fault = plain.Faults[0];
            PlannedFault[] faults =
            [
                fault,
                fault with { Amounts = [.. kind.Arguments.Select(each => each.Max)] },
                fault with { Amounts = [.. kind.Arguments.Select(Between)] },
                fault with { Phase = FaultPhase.Drain, IfPossible = true, Target = FaultTarget.Leader },
            ];
            Assert.All(faults, one =>
            {
                var again = Compile(limits, FaultText.Of(one));
                Assert.Equal((plain with { Faults = [one] }).ToJson(), again.ToJson());
                Assert.Equal(again.ToJson(), FaultPlan.FromJson(again.ToJson()).ToJson());
            });
        }
    }

    [Fact]
    public void A_wait_for_a_successor_is_kept_in_text_and_in_JSON()
    {
        const string Text = "kill:primary@1s for 2s failover-wait 30s if possible";

        var saved = Assert.Single(FaultPlan.FromJson(Compile(Text).ToJson()).Faults);

        Assert.Equal(30 * Second, saved.FailoverWaitNanos);
        Assert.Equal(Text, FaultText.Of(saved));
    }

    [Theory]
    [InlineData("kill:follower@1s for 2s failover-wait 5s")]
    [InlineData("kill:leader@1s failover-wait 5s")]
    [InlineData("kill:leader@1s for 2s failover-wait 5s in warm-up")]
    [InlineData("kill:leader@1s for 2s failover-wait 2h")]
    [InlineData("slow-link:leader@1s for 2s failover-wait 5s")]
    public void A_wait_for_a_successor_that_cannot_be_honoured_is_refused(string text) => Assert.Contains(
        "'failover-wait'", Assert.Throws<FaultPlanException>(() => Compile(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void What_is_no_plan_is_one_line()
    {
        foreach (var text in (string[])["", "{}", """{"seed":1,"faults":[{"id":1,"kind":"flood"}]}"""])
        {
            var message = Assert.Throws<FaultPlanException>(() => FaultPlan.FromJson(text)).Message;
            Assert.DoesNotContain('\n', message);
        }
    }

    private static string Times(FaultPlan plan) => string.Join(' ', plan.Faults.Select(
        fault => FormattableString.Invariant($"{fault.AtNanos / Second}-{fault.HealAtNanos / Second}")));

    private static FaultPlan Compile(params string[] faults) => Compile(Limits, faults);

    private static FaultPlan Compile(FaultLimits limits, params string[] faults) =>
        FaultPlanCompiler.Compile(new FaultRequest { Faults = faults }, limits, 7);

    private static string Refusal(FaultLimits limits, params string[] faults) =>
        Assert.Throws<FaultPlanException>(() => Compile(limits, faults)).Message;
}
