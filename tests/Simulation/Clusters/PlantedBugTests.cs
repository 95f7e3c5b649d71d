using Testbed.Faults;
using Testbed.Simulator;

namespace Testbed.Tests.Simulation.Clusters;

public sealed class PlantedBugTests(ITestOutputHelper output)
{
    private const int MaxSeeds = 1_000;

    /// <summary>Every bug that can be planted: a new one is in the table without being asked.</summary>
    public static TheoryData<string, string> Bugs()
    {
        var bugs = new TheoryData<string, string>();
        foreach (var strategy in Enum.GetValues<SimulatedStrategy>())
        {
            foreach (var name in Testbed.Simulator.Simulation.PlantNames(strategy))
            {
                bugs.Add(strategy.ToString(), name);
            }
        }

        return bugs;
    }

    [Theory]
    [InlineData("Raft", "AckBeforeDurable")]
    [InlineData("Raft", "ShortLogAccepted")]
    [InlineData("Ecc", "CompleteAtQuorumAtAnyWidth")]
    [InlineData("Ecc", "BlindClockTags")]
    public void A_few_planted_bugs_are_found(string strategy, string bug) =>
        A_planted_bug_is_found(strategy, bug);

    /// <summary>A bug that few seeds show has a scenario; the others are left to the seeds' draws.</summary>
    [Slow]
    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_planted_bug_is_found(string strategy, string bug)
    {
        var scenario = $"planted-{strategy.ToLowerInvariant()}-{bug}";
        var tries = ScenarioFile.Names.Contains(scenario)
            ? ScenarioFile.Variants(scenario)
            : Enumerable.Range(1, MaxSeeds).Select(seed => new SimulationOptions
            {
                Strategy = Enum.Parse<SimulatedStrategy>(strategy), Seed = (ulong)seed,
            });
        foreach (var options in tries.Take(MaxSeeds))
        {
            if (Testbed.Simulator.Simulation.Run(options with { Plant = bug }).Violation is { } violation)
            {
                output.WriteLine($"{strategy} {bug}: seed {options.Seed}: {violation}");

                // The bug was found, not something else.
                Assert.Null(Testbed.Simulator.Simulation.Run(options).Violation);
                return;
            }
        }

        Assert.Fail($"{bug} survives {MaxSeeds} seeds");
    }

    [Theory]
    [InlineData(SimulatedStrategy.Raft, "RejoinAsFounder")]
    [InlineData(SimulatedStrategy.Ecc, "EmptyNodeVotes")]
    public void A_node_that_votes_on_an_emptied_disk_is_found_although_nobody_told_it_of_the_loss(
        SimulatedStrategy strategy, string bug)
    {
        var untold = from seed in Enumerable.Range(1, MaxSeeds)
                     let shape = ClusterShape.Draw(strategy, (ulong)seed, plant: null)
                     where !shape.TellsOfLostDisks
                     where FaultSampler.Draw(shape).Any(fault => fault.Kind == SimFaultKinds.Wipe)
                     select new SimulationOptions { Strategy = strategy, Seed = (ulong)seed };

        var caught = untold.FirstOrDefault(
            options => Testbed.Simulator.Simulation.Run(options with { Plant = bug }).Violation is not null);

        Assert.NotNull(caught);
        output.WriteLine($"{strategy} {bug}: seed {caught.Seed}");
        Assert.Null(Testbed.Simulator.Simulation.Run(caught).Violation);
    }

    [Slow]
    [Fact]
    public void A_violation_shrinks_to_one_that_replays()
    {
        var failing = Testbed.Simulator.Simulation.Run(new SimulationOptions
        {
            Strategy = SimulatedStrategy.Ecc, Seed = 2, Plant = "CompleteAtQuorumAtAnyWidth",
        });
        Assert.NotNull(failing.Violation);
        var smallest = Testbed.Simulator.Simulation.Shrink(failing, 60);
        output.WriteLine(
            $"{failing.Faults.Count} faults before, {smallest.Faults.Count} after: {smallest.Violation}");
        Assert.True(smallest.Faults.Count <= failing.Faults.Count);
        Assert.NotNull(smallest.Violation);
        Assert.Equal(smallest.TraceHash, Testbed.Simulator.Simulation.Run(smallest.Options).TraceHash);
    }

    [Fact]
    public void A_plan_for_real_clusters_acts_here_too()
    {
        var plan = FaultPlanCompiler.Compile(
            new FaultRequest { Faults = ["kill:leader@1s for 500ms", "pause:n1@2s for 300ms",
                "partition:n0@3s for 1s"] },
            new FaultLimits
            {
                Strategy = "raft", Nodes = 3, Tolerance = 1, DurationNanos = 5_000_000_000,
                ClusterName = "raft", HasLeader = true,
            },
            seed: 7);
        var lines = new List<string>();
        var result = Testbed.Simulator.Simulation.Run(new SimulationOptions
        {
            Strategy = SimulatedStrategy.Raft, Seed = 1, Plan = plan, Trace = lines.Add,
        });
        Assert.Null(result.Violation);
        Assert.Equal(["Kill", "Pause", "Partition"], result.Faults.Select(f => f.Text.Split(' ', ':')[1]));
        Assert.Contains(lines, line => line.Contains("fault 1 Kill:leader", StringComparison.Ordinal));
    }
}
