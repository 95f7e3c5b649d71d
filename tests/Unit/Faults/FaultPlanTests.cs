using CsCheck;
using Testbed.Faults;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Faults;

public sealed class FaultPlanTests
{
    private const long Second = 1_000_000_000;

    private static readonly FaultLimits Raft = new()
    {
        Strategy = "raft", Nodes = 5, Tolerance = 2, DurationNanos = 30 * Second,
        ClusterName = "raft (5 nodes)", HasLeader = true,
    };

    private static readonly FaultLimits Ecc = Raft with
    {
        Strategy = "ecc", ClusterName = "ecc (5,3)", HasLeader = false,
    };

    [Fact]
    public void Kills_are_a_second_apart_at_one_third_and_restarts_at_two_thirds()
    {
        var plan = FaultPlanCompiler.Compile(new FaultRequest { Kill = 2 }, Ecc, 7);
        Assert.Equal([10 * Second, 11 * Second], plan.Faults.Select(f => f.AtNanos));
        Assert.Equal([20 * Second, 21 * Second], plan.Faults.Select(f => f.HealAtNanos!.Value));
        Assert.Equal([1, 2], plan.Faults.Select(f => f.Id));
        Assert.Equal(2, plan.Faults.Select(f => f.Target.Index).Distinct().Count());
        Assert.All(plan.Faults, f => Assert.Equal(FaultKinds.Kill, f.Kind));
    }

    [Fact]
    public void Short_runs_squeeze_the_faults_instead_of_refusing_them()
    {
        var plan = FaultPlanCompiler.Compile(
            new FaultRequest { Kill = 2 }, Ecc with { DurationNanos = Second }, 7);
        Assert.All(plan.Faults, f => Assert.InRange(f.AtNanos, Second / 3 - 1_000_000, 2 * Second / 3));
        Assert.All(
            plan.Faults, f => Assert.InRange(f.HealAtNanos!.Value, 2 * Second / 3 - 1_000_000, Second));
    }

    [Fact]
    public void The_seed_alone_decides_who_is_killed()
    {
        var request = new FaultRequest { Kill = 2 };
        Assert.Equal(
            FaultPlanCompiler.Compile(request, Ecc, 11).Faults,
            FaultPlanCompiler.Compile(request, Ecc, 11).Faults);
        var pairs = Enumerable.Range(0, 50)
            .Select(s => FaultPlanCompiler.Compile(request, Ecc, (ulong)s))
            .Select(p => string.Join(',', p.Faults.Select(f => f.Target)))
            .Distinct();
        Assert.True(pairs.Count() > 10);
    }

    [Fact]
    public void No_restart_leaves_nodes_down_to_the_end()
    {
        var plan = FaultPlanCompiler.Compile(new FaultRequest { Kill = 1, NoRestart = true }, Ecc, 7);
        Assert.Null(Assert.Single(plan.Faults).HealAtNanos);
    }

    [Fact]
    public void Given_times_are_taken()
    {
        var request = new FaultRequest { Kill = 1, KillAtNanos = 4 * Second, RestartAtNanos = 6 * Second };
        var fault = Assert.Single(FaultPlanCompiler.Compile(request, Ecc, 7).Faults);
        Assert.Equal((4 * Second, 6 * Second), (fault.AtNanos, fault.HealAtNanos));
    }

    [Fact]
    public void Written_faults_and_options_make_one_plan_ordered_by_time()
    {
        var request = new FaultRequest { Pause = 1, Faults = ["kill:n3@2s for 1s", "stop:follower@25s"] };
        var plan = FaultPlanCompiler.Compile(request, Raft, 7);
        Assert.Equal([FaultKinds.Kill, FaultKinds.Pause, FaultKinds.Stop], plan.Faults.Select(f => f.Kind));
        Assert.Equal("follower", plan.Faults[2].Target.ToString());
        Assert.Null(plan.Faults[2].HealAtNanos);
        Assert.NotEqual(3, plan.Faults[1].Target.Index);
    }

    [Fact]
    public void A_restart_is_undone_as_soon_as_it_is_done()
    {
        var plan = FaultPlanCompiler.Compile(new FaultRequest { Faults = ["restart:2@1s"] }, Ecc, 7);
        Assert.Equal(Second + 1, Assert.Single(plan.Faults).HealAtNanos);
    }

    [Fact]
    public void A_throttled_node_is_not_away_and_keeps_the_cpus_it_is_told()
    {
        var request = new FaultRequest { Kill = 2,
            Faults = ["throttle:any@11s for 5s to 0.5", "throttle:any@12s"] };
        var plan = FaultPlanCompiler.Compile(request, Ecc, 7);
        Assert.Equal([0.5, 0.2], plan.Faults.SelectMany(f => f.Amounts));
    }

    [Fact]
    public void A_fault_of_all_nodes_is_one_for_each_and_needs_an_outage_to_be_allowed()
    {
        var request = new FaultRequest { Faults = ["power-off:all@2s for 1s"] };
        Wording.Hold(Refusal(request, Ecc));
        var plan = FaultPlanCompiler.Compile(request, Ecc with { AllowOutage = true }, 7);
        Assert.Equal(["n0", "n1", "n2", "n3", "n4"], plan.Faults.Select(f => f.Target.ToString()));
        Assert.Equal([1, 2, 3, 4, 5], plan.Faults.Select(f => f.Id));

        var simulated = Ecc with { AllowOutage = true, IsSimulated = true, Nodes = 3 };
        var one = Assert.Single(FaultPlanCompiler.Compile(request, simulated, 7).Faults);
        Assert.Equal("all", one.Target.ToString());
    }

    [Theory]
    [InlineData("slow-disk:1@1s", 20_000_000, 0)]
    [InlineData("slow-disk:1@1s for 5s rate 50", 0, 50)]
    [InlineData("slow-disk:1@1s delay 5ms", 5_000_000, 0)]
    [InlineData("clock:1@1s", 10_000_000_000, 0)]
    [InlineData("clock:1@1s by -90s", -90_000_000_000, 0)]
    [InlineData("clock:1@1s drift -5%", 0, -5)]
    [InlineData("disk-error:1@1s syncs 1", 0, 1)]
    [InlineData("disk-error:1@1s", 1_000_000, 1_000_000)]
    public void Who_names_one_argument_of_a_fault_means_only_that(string text, double first, double second)
    {
        var fault = Assert.Single(
            FaultPlanCompiler.Compile(new FaultRequest { Faults = [text] }, Ecc, 7).Faults);
        Assert.Equal([first, second], fault.Amounts);
        Assert.All(fault.Kind.Arguments.Where(argument => fault[argument] != argument.Default), argument =>
            Assert.Equal(fault[argument], argument.Reads(argument.Writes(fault[argument]))));
    }

    [Theory]
    [InlineData("slow-disk:1@1s", "memory")]
    [InlineData("slow-disk:1@1s", "os")]
    [InlineData("disk-error:1@1s", "memory")]
    [InlineData("power-off:1@1s", "memory")]
    public void A_fault_of_disks_needs_a_level_that_uses_them(string text, string level) =>
        Wording.Hold(
            Refusal(new FaultRequest { Faults = [text] }, EccOn(ClusterKind.Process, DurabilityWords.Parse(level))));

    [Theory]
    [InlineData("oom:2@1s", "process")]
    [InlineData("kill:2@1s", "attach")]
    public void A_fault_the_cluster_cannot_suffer_is_refused(string text, string cluster) =>
    Wording.Hold(Refusal(
        new FaultRequest { Faults = [text] }, EccOn(Enum.Parse<ClusterKind>(cluster, ignoreCase: true))));

    [Theory]
    [InlineData("kill:leader@10s for 5s")]
    [InlineData("isolate:leader@10s for 5s")]
    [InlineData("pause:any@500ms for 1.5s")]
    [InlineData("stop:2@1s")]
    public void The_language_of_faults_is_read(string text) =>
        Assert.Single(FaultPlanCompiler.Compile(new FaultRequest { Faults = [text] }, Raft, 7).Faults);

    [Theory]
    [InlineData("kill")]
    [InlineData("kill:leader@10s 5s")]
    [InlineData("crash:leader@10s")]
    [InlineData("kill:2@10s to 0.5")]
    [InlineData("clock:2@10s by -2000h")]
    [InlineData("throttle:2@10s to 0")]
    [InlineData("kill:2@10s for 5s for 6s")]
    [InlineData("kill:boss@10s")]
    [InlineData("kill:leader@ten")]
    public void What_is_not_a_fault_is_refused_with_the_reason(string text) =>
        Wording.Hold(Refusal(new FaultRequest { Faults = [text] }, Raft));

    [Fact]
    public void Three_kills_of_five_are_refused_unless_an_outage_is_allowed()
    {
        var request = new FaultRequest { Kill = 3 };
        Wording.Hold(Refusal(request, Ecc));
        Assert.Equal(3, FaultPlanCompiler.Compile(request, Ecc with { AllowOutage = true }, 7).Faults.Count);
    }

    [Fact]
    public void Kills_one_after_another_may_be_more_than_the_tolerance()
    {
        var request =
            new FaultRequest { Faults = ["kill:0@1s for 2s", "kill:1@3s for 2s", "kill:2@5s for 2s"] };
        Assert.Equal(3, FaultPlanCompiler.Compile(request, Ecc with { Tolerance = 1 }, 7).Faults.Count);
    }

    public static TheoryData<FaultRequest, string> Refused => new()
    {
        { new FaultRequest { Kill = 6 }, "--kill 6: the cluster has only 5 nodes" },
        { new FaultRequest { Kill = -1 }, "--kill cannot be negative" },
        { new FaultRequest { Kill = 1, KillAtNanos = 40 * Second },
            "--kill-at 40s is not within the 30s measurement phase" },
        { new FaultRequest { Kill = 1, RestartAtNanos = 40 * Second },
            "--kill 1: the fault would end at 40s, after the 30s measurement phase" },
        { new FaultRequest { Kill = 1, RestartAtNanos = 5 * Second },
            "--restart-at 5s must be later than --kill-at 10s" },
        { new FaultRequest { KillAtNanos = 1 }, "--kill-at needs --kill N" },
        { new FaultRequest { RestartAtNanos = 1 }, "--restart-at needs --kill N" },
        { new FaultRequest { NoRestart = true }, "--no-restart needs --kill N" },
        { new FaultRequest { KillRole = "leader" }, "--kill-role needs --kill N" },
        { new FaultRequest { PauseAtNanos = 1 }, "--pause-at needs --pause N" },
        { new FaultRequest { ResumeAtNanos = 1 }, "--resume-at needs --pause N" },
        {
            new FaultRequest { Kill = 1, NoRestart = true, RestartAtNanos = 20 * Second },
            "--restart-at and --no-restart cannot be used together"
        },
        {
            new FaultRequest { Kill = 1, KillRole = "leader" },
            "--kill 1: ecc has no primary; use 'any' or a node number"
        },
        {
            new FaultRequest { Faults = ["kill:n5@1s"] },
            "--fault \"kill:n5@1s\": there is no node 5; the cluster has n0 to n4"
        },
        {
            new FaultRequest { Faults = ["kill:1@1s for 5s", "pause:1@3s for 1s"] },
            "--fault \"pause:1@3s for 1s\": n1 is already affected by --fault \"kill:1@1s for 5s\" at that time"
        },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public void What_cannot_be_carried_out_is_refused_in_one_line(FaultRequest request, string why) =>
        Assert.Equal(why, Refusal(request, Ecc));

    [Theory]
    [InlineData("partition:n0,n1 | n2,n3,n4@1s", "n0,n1|n2,n3,n4")]
    [InlineData("partition:3,1@1s", "n1,n3|n0,n2,n4")]
    [InlineData("slow-link:0|4@1s delay 20ms", "n0|n4")]
    [InlineData("reset:RING@1s", "ring")]
    public void Links_between_chosen_nodes_are_named_by_their_sides(string text, string sides)
    {
        var target = Assert.Single(
            FaultPlanCompiler.Compile(new FaultRequest { Faults = [text] }, Ecc, 7).Faults).Target;
        Assert.Equal(sides, target.ToString());
        Assert.True(FaultText.TryTarget(sides, out var read));
        Assert.Equal(target, read);
    }

    [Theory]
    [InlineData("halves", 0)]
    [InlineData("bridge", 1)]
    public void The_seed_draws_the_sides_of_equal_size(string shape, int between)
    {
        var drawn = new HashSet<string>();
        for (var seed = 1UL; seed <= 30; seed++)
        {
            var plan = FaultPlanCompiler.Compile(
                new FaultRequest { Faults = [$"partition:{shape}@1s"] }, Ecc, seed);
            var target = Assert.Single(plan.Faults).Target;
            Assert.Equal(target, FaultPlanCompiler.Compile(
                new FaultRequest { Faults = [$"partition:{shape}@1s"] }, Ecc, seed).Faults[0].Target);
            string[][] sides = [.. target.ToString().Split('|').Select(side => side.Split(','))];
            Assert.Equal([2, 3 - between], sides.Select(side => side.Length));
            Assert.Equal(5 - between, sides.SelectMany(side => side).Distinct().Count());
            Assert.Equal(2, target.Away(5).Count);
            drawn.Add(target.ToString());
        }

        Assert.True(drawn.Count > 5, string.Join(' ', drawn));
    }

    [Fact]
    public void In_a_ring_every_node_reaches_its_neighbours_alone()
    {
        Assert.True(FaultText.TryTarget("ring", out var ring));
        for (var node = 0; node < 5; node++)
        {
            Assert.Equal(
                new[] { (node + 2) % 5, (node + 3) % 5 }.Order(),
                Enumerable.Range(0, 5).Where(other => ring.AreApart(node, other, 5)));
        }

        Assert.Equal([2, 3], ring.Away(5));
    }

    [Theory]
    [InlineData("kill:n0,n1@1s")]
    [InlineData("isolate:halves@1s")]
    [InlineData("partition:n0,n5@1s")]
    [InlineData("partition:0,1,2,3,4@1s")]
    [InlineData("partition:n0|n0@1s")]
    [InlineData("partition:n0,all@1s")]
    [InlineData("slow-link:1@1s delay 1h")]
    [InlineData("slow-link:1@1s rate 5")]
    [InlineData("slow-link:halves@1s node-rate 1MB")]
    [InlineData("lossy-link:1@1s loss 101%")]
    [InlineData("lossy-link:1@1s loss 0.05")]
    public void What_links_cannot_suffer_is_refused_with_the_reason(string text) =>
        Wording.Hold(Refusal(new FaultRequest { Faults = [text] }, Ecc));

    [Fact]
    public void The_smaller_side_counts_as_away_and_slow_links_take_nobody_away()
    {
        var limits = Ecc with { Tolerance = 1 };
        Wording.Hold(Refusal(new FaultRequest { Faults = ["partition:0,1@1s"] }, limits));
        string[] fine = ["partition:4|0,1,2@1s", "slow-link:0,1@1s", "reset:halves@2s"];
        var plan = FaultPlanCompiler.Compile(new FaultRequest { Faults = fine }, limits, 7);
        Assert.Equal(3, plan.Faults.Count);
    }

    [Theory]
    [InlineData("slow-link:1@1s", "delay 50ms")]
    [InlineData("slow-link-in:1@1s for 5s jitter 5ms delay 0.1s", "delay 100ms jitter 5ms")]
    [InlineData("slow-link-out:1@1s rate 64KiB/s", "rate 64KiB")]
    [InlineData("slow-link:1@1s node-rate 1MB delay 0.2ms", "delay 200us node-rate 1MB")]
    [InlineData("slow-link:1@1s rate 100KB", "rate 100KB")]
    [InlineData("slow-link:1@1s rate 1.5MB", "rate 1500KB")]
    [InlineData("slow-link:1@1s rate 123457", "rate 123457")]
    [InlineData("lossy-link:1@1s", "loss 5%")]
    [InlineData("lossy-link:1@1s loss 0.1%", "loss 0.1%")]
    [InlineData("lossy-link:1@1s loss 12.3%", "loss 12.3%")]
    [InlineData("lossy-link:1@1s reorder 25 duplicate 0.5%", "duplicate 0.5% reorder 25%")]
    public void How_bad_a_link_shall_be_is_said_behind_its_time(string text, string asked)
    {
        var plan = FaultPlanCompiler.Compile(new FaultRequest { Faults = [text] }, Ecc, 7);
        var fault = Assert.Single(plan.Faults);
        Assert.Equal(asked, fault.Asked);
        Assert.All(fault.Kind.Arguments.Where(argument => fault[argument] != argument.Default), argument =>
            Assert.Equal(fault[argument], argument.Reads(argument.Writes(fault[argument]))));
    }

    [Fact]
    public void The_JSON_form_of_a_plan_says_all_that_was_planned()
    {
        var request = new FaultRequest { Faults = ["throttle:1@1s for 2s to 0.5", "kill:leader@5s"] };
        var plan = FaultPlanCompiler.Compile(request, Raft, 7);
        Assert.Equal(
            """
            {
              "schema": "testbed.faults/1",
              "seed": 7,
              "faults": [
                {
                  "id": 1,
                  "kind": "throttle",
                  "target": "n1",
                  "at_ns": 1000000000,
                  "heal_at_ns": 3000000000,
                  "amount": 0.5
                },
                {
                  "id": 2,
                  "kind": "kill",
                  "target": "leader",
                  "at_ns": 5000000000
                }
              ]
            }

            """, plan.ToJson());
    }

    [Fact]
    public void Every_kind_has_a_name_of_its_own_that_a_plan_can_say() => Assert.All(
        FaultKinds.All.GroupBy(kind => kind.Name), kinds =>
        {
            var kind = Assert.Single(kinds);
            Assert.Matches("^[a-z]+(-[a-z]+)*$", kind.Name);
            Assert.Same(kind, FaultKinds.Find(kind.Name));
            var request = new FaultRequest { Faults = [$"{kind}:1@1s for 1s"] };
            Assert.Equal(kind, Assert.Single(FaultPlanCompiler.Compile(request, Raft, 7).Faults).Kind);
        });

    [Theory]
    [InlineData("500ms", 500_000_000)]
    [InlineData("30s", 30 * Second)]
    [InlineData("1.5s", 1_500_000_000)]
    [InlineData("2m", 120 * Second)]
    [InlineData("1h", 3600 * Second)]
    [InlineData("250us", 250_000)]
    [InlineData("0s", 0)]
    [InlineData("1m30s", 90 * Second)]
    [InlineData("1h 30 min", 5400 * Second)]
    [InlineData("30 SEC", 30 * Second)]
    [InlineData("5µs", 5_000)]
    public void Durations_are_read(string text, long nanos)
    {
        Assert.True(DurationText.TryParse(text, out var read));
        Assert.Equal(nanos, read);
    }

    [Theory]
    [InlineData("30")]
    [InlineData("s")]
    [InlineData("-1s")]
    [InlineData("1,5s")]
    [InlineData("30s1m")]
    [InlineData("1s2s")]
    [InlineData("1 parsec")]
    [InlineData("99999h")]
    [InlineData("79228162514264337593543950335h")]
    public void What_is_not_a_duration_is_refused(string text) =>
    Assert.False(DurationText.TryParse(text, out _));

    [Theory]
    [InlineData("all@1s")]
    [InlineData("all@1s every 5s")]
    [InlineData("any@1s")]
    [InlineData("n0@1s")]
    [InlineData("halves@1s")]
    [InlineData("ring@1s")]
    public void Without_nodes_every_fault_is_refused_and_none_is_dropped(string rest)
    {
        var limits = Ecc with { Nodes = 0, Tolerance = 0, AllowOutage = true };
        Assert.All(FaultKinds.All, kind => Assert.Throws<FaultPlanException>(
            () => FaultPlanCompiler.Compile(new FaultRequest { Faults = [$"{kind}:{rest}"] }, limits, 1)));
    }

    [Fact]
    public void Formatted_durations_read_back_exactly() => Gen.Long[0, 40_000 * Second].Sample(
        nanos => DurationText.TryParse(DurationText.Format(nanos), out var read) && read == nanos,
        iter: 1000);

    private static string Refusal(FaultRequest request, FaultLimits limits)
    {
        var message =
            Assert.Throws<FaultPlanException>(() => FaultPlanCompiler.Compile(request, limits, 7)).Message;
        Assert.DoesNotContain('\n', message);
        return message;
    }

    private static FaultLimits EccOn(ClusterKind cluster, Durability? level = null) =>
        Ecc with { WhyNot = kind => FaultSupport.WhyNot(kind, KnownSystems.Of("ecc"), cluster, level) };
}
