using Testbed.Harness.Attached;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

/// <summary>A word is one poll of all nodes, as in <see cref="Results.RoleSketch"/>.</summary>
public sealed class RoleWatchTests
{
    private readonly VirtualClock _time = new();

    [Theory]
    [InlineData("Pr PP rP PP", "0 1 1 0")]
    [InlineData("Pr -r -P PP", "0 - 1 1")]
    [InlineData("Pr sP PP", "0 1 1")]
    [InlineData("r5 45", "1 1")]
    [InlineData("Pr -P P-", "0 1 -")]
    public void A_fault_aims_at_the_timelines_primary_if_that_answers(string polls, string expected)
    {
        var nodes = new Nodes();
        var found = _time.Run(async () =>
        {
            await using var cluster = new AttachedCluster(["0", "1"], _time, nodes);
            var roles = new RoleWatch(cluster, new RunClock(_time));
            List<string> primaries = [];
            foreach (var poll in polls.Split(' '))
            {
                nodes.Letters = poll;
                await Task.Delay(TimeSpan.FromSeconds(1), _time, TestContext.Current.CancellationToken);
                var primary = await roles.PrimaryAsync(TestContext.Current.CancellationToken);
                primaries.Add(primary is null ? "-" : FormattableString.Invariant($"{primary}"));
            }

            return string.Join(' ', primaries);
        });

        Assert.Equal(expected, found);
    }

    private sealed class Nodes : INodeProbe
    {
        public string Letters { get; set; } = "";

        public Task<bool> IsServingAsync(string address, CancellationToken cancel) => Task.FromResult(true);

        public Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel)
        {
            var letter = Letters[address[0] - '0'];
            var role = letter switch { 'r' => NodeRole.Replica, 's' => NodeRole.Starting, _ => NodeRole.Primary };
            var seen = new RoleObservation(role) { Term = char.IsAsciiDigit(letter) ? letter - '0' : null };
            return Task.FromResult(letter == '-' ? null : NodeStatus.Of(seen));
        }
    }
}
