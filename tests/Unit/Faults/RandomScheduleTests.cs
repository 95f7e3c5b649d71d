using System.Globalization;
using System.Text.RegularExpressions;
using CsCheck;
using Testbed.Faults;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;

namespace Testbed.Tests.Unit.Faults;

/// <summary>Plans that nobody writes.</summary>
public sealed class RandomScheduleTests
{
    private const long Second = 1_000_000_000;

    private static readonly FaultLimits Raft = new()
    {
        Strategy = "raft", Nodes = 5, Tolerance = 2, DurationNanos = 600 * Second,
        ClusterName = "raft (5 nodes)", HasLeader = true,
    };

    private static readonly FaultLimits Ecc = Raft with
    {
        Strategy = "ecc", ClusterName = "ecc (5,3)", HasLeader = false,
    };

    [Fact]
    public void Whatever_is_drawn_is_a_plan_that_the_cluster_tolerates() =>
        Gen.Select(Gen.ULong, Gen.Int[0, 2], Gen.Int[3, 9], Gen.Int[0, 4], Gen.Long[2, 900], Gen.Bool)
            .Sample((seed, level, nodes, tolerance, seconds, isLed) =>
            {
                var limits = (isLed ? Raft : Ecc) with
                {
                    Nodes = nodes, Tolerance = Math.Min(tolerance, (nodes - 1) / 2),
                    DurationNanos = seconds * Second,
                };
                var faults = Draw(ChaosLevel.All[level], limits, seed);

                // Refused it would throw.
                var plan = FaultPlanCompiler.Compile(
                    new FaultRequest { Faults = [.. faults.Select(FaultText.Of)] }, limits, seed);
                return plan.Faults.SequenceEqual(faults) && plan.Faults.All(fault => fault.IfPossible);
            }, iter: 300);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_run_that_the_faults_cannot_cover_is_refused_with_a_duration_that_they_cover(int level)
    {
        var week = Ecc with { DurationNanos = 7 * 24 * 3600 * Second };

        var refusal = Assert.Throws<FaultPlanException>(() => Draw(ChaosLevel.All[level], week, seed: 1));

        var hours = int.Parse(Regex.Match(refusal.Message, @"--duration (\d+)h").Groups[1].Value, CultureInfo.InvariantCulture);
        var advised = week with { DurationNanos = hours * 3600 * Second };
        var faults = Draw(ChaosLevel.All[level], advised, seed: 2);
        Assert.InRange(advised.DurationNanos - faults[^1].AtNanos, 0, 60 * Second);
        var request = new FaultRequest { Faults = [.. faults.Select(FaultText.Of)] };
        Assert.Equal(faults.Count, FaultPlanCompiler.Compile(request, advised, 2).Faults.Count);
    }

    [Fact]
    public void The_same_seed_draws_the_same_and_another_seed_something_else()
    {
        Assert.Equal(Draw(ChaosLevel.Rough, Ecc, 11), Draw(ChaosLevel.Rough, Ecc, 11));
        Assert.NotEqual(Draw(ChaosLevel.Rough, Ecc, 11), Draw(ChaosLevel.Rough, Ecc, 12));
    }

    [Fact]
    public void Every_kind_comes_and_the_harder_the_level_the_more_faults_there_are()
    {
        var counts = ChaosLevel.All.Select(level => Draw(level, Raft, 5).Count).ToList();
        Assert.Equal(counts.Order(), counts);
        Assert.InRange(counts[0], 30, 100);
        Assert.True(counts[2] > 2 * counts[0], string.Join(", ", counts));
        var faults = Draw(ChaosLevel.Rough, Raft with { DurationNanos = 6_000 * Second }, 5);
        Assert.Equal(
            Kinds(Raft).OrderBy(kind => kind.Name),
            faults.Select(fault => fault.Kind).Distinct().OrderBy(kind => kind.Name));
    }

    [Fact]
    public void A_mild_fault_comes_only_once_the_one_before_is_undone_and_the_run_begins_and_ends_in_peace()
    {
        var faults = Draw(ChaosLevel.Mild, Ecc, 3);
        Assert.All(
            faults.Zip(faults.Skip(1)),
            pair => Assert.True(pair.Second.AtNanos - pair.First.HealAtNanos >= 3 * Second));
        Assert.Equal(5 * Second, faults[0].AtNanos);
        Assert.True(faults[^1].HealAtNanos <= 590 * Second);
    }

    [Fact]
    public void Where_an_outage_is_allowed_one_node_more_may_be_away()
    {
        var none = Ecc with { Tolerance = 0 };
        FaultKind[] kinds = [FaultKinds.Kill];
        Assert.Empty(RandomSchedule.Draw(ChaosLevel.Rough, kinds, none, 1));
        Assert.NotEmpty(RandomSchedule.Draw(ChaosLevel.Rough, kinds, none with { AllowOutage = true }, 1));
    }

    private static IReadOnlyList<PlannedFault> Draw(ChaosLevel level, FaultLimits limits, ulong seed) =>
        RandomSchedule.Draw(level, Kinds(limits), limits, seed);

    private static IReadOnlyList<FaultKind> Kinds(FaultLimits limits) =>
        [.. FaultKinds.All.Where(kind =>
            FaultSupport.WhyNot(kind, KnownSystems.Of(limits.Strategy), ClusterKind.Process) is null)];
}
