using Testbed.Tests.Unit.Topologies;

namespace Testbed.Tests.Unit.Attached;

[Slow]
public sealed class PrintedCommandTests
{
    [Fact]
    public void The_planner_accepts_each_command_that_is_printed_for_a_Compose_project()
    {
        var followed = Enumerable.Range(1, 60).AsParallel()
            .SelectMany(seed => new TopologyTrial(new TopologyGenerator(seed).Draw()).Attempts.Skip(1)).ToList();

        // A server that requires TLS shows only afterwards whether it accepts the login.
        var refused = followed.Where(each => each is { Run: null, Planned: null })
            .Where(each => !each.Command.EndsWith("tls_verify=ca", StringComparison.Ordinal));
        Assert.InRange(followed.Count, 10, int.MaxValue);
        Assert.Empty(refused.Select(each => $"{each.Command}\n{each.Text}"));
    }
}
