using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Processes;
using Testbed.Injectors;
using Testbed.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clusters;

public sealed class SlowReturnTests
{
    [Theory]
    [InlineData(0, false, 30)]
    [InlineData(180, false, 180)]
    [InlineData(180, true, 30)]
    public void A_node_is_given_up_only_after_the_wait_of_the_plan_or_an_interruption(
        int plannedSeconds, bool isInterrupted, int expectedSeconds)
    {
        var time = new VirtualClock();
        var options = new ClusterOptions { Strategy = "raft", LogDirectory = "", DataDirectory = "", Seed = 1, Time = time };
        var found = new FoundContainers([new FoundNode("db-0/db", "db-0", 5432, null)], 0, [], []);
        var fault = new PlannedFault { Id = 1, Kind = FaultKinds.Delete, Target = FaultTarget.Leader, AtNanos = 0 };

        var waited = time.Run(async () =>
        {
            await using var cluster = new ContainerCluster(
                found, options, new NeverBack(), TimeSpan.FromSeconds(plannedSeconds), new(isInterrupted));
            var begun = time.GetTimestamp();
            await Assert.ThrowsAsync<NodeControlException>(() => cluster.HealAsync(fault, 0, CancellationToken.None));
            return time.GetElapsedTime(begun);
        });

        Assert.Equal(expectedSeconds, waited.TotalSeconds, tolerance: 0.5);
    }

    private sealed class NeverBack : IUserNodes
    {
        public IReadOnlyList<string> ProbeAddresses => [];

        public TimeSpan ProbeDelay => TimeSpan.Zero;

        public IReadOnlyDictionary<string, string> Facts { get; } = new Dictionary<string, string>();

        public IReadOnlyList<string> Notes => [];

        public IReadOnlyList<NeighbourEvent>? NeighbourEvents(long nowNanos) => null;

        public string? HaltedState(int node) => NodeRow.Down;

        public Task<NodeUse> SampleAsync(int node) => throw new NotSupportedException();

        public string LogCommand(int node) => "kubectl logs";

        public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
            throw new NotSupportedException();

        public Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
            Task.FromResult<FaultEvidence>("started");

        public Task UndoFaultsAsync() => Task.CompletedTask;

        public ValueTask DisposeAsync() => default;
    }
}
