using System.Globalization;
using Testbed.Evaluation;
using Testbed.Reports.Charts;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class ContainerMessageTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData("Exited@11", "10", "web exited at the kill, and is still down")]
    [InlineData("Exited@11 Started@12", "10", "web exited at the kill, and was restarted")]
    [InlineData("Exited@11 Started@12 Exited@13", "10", "web exited at the kill (2 times in all), and is still down")]
    [InlineData("Exited@11 Started@12 Unhealthy@13", "10", "web exited at the kill, and is running again, but unhealthy")]
    [InlineData("Unhealthy@40", "10", "web became unhealthy 30.0 s after the kill, and still is")]
    [InlineData("Unhealthy@31 Healthy@40", "10 30", "web became unhealthy at fault 2 (kill), and recovered")]
    [InlineData("Exited@5", "10", "web exited before the first fault, and is still down")]
    [InlineData("Exited@5", "", "web exited during the run, and is still down")]
    [InlineData("Healthy@5", "10", null)]
    public void A_neighbour_is_reported_with_the_fault_before_its_trouble_and_its_last_state(
        string changes, string kills, string? fate)
    {
        var events = changes.Split(' ').Select(change => change.Split('@')).Select(parts =>
            new NeighbourEvent("shop-web-1", "web", Enum.Parse<NeighbourChange>(parts[0]), Nanos(parts[1]), 1));
        var faults = kills.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Kill);

        Assert.Equal(fate, ContainerMessages.Fates([.. events], [.. faults], each => each.Service).SingleOrDefault());
    }

    [Fact]
    public void The_headline_and_the_timeline_name_the_container_its_role_and_a_neighbour_that_died()
    {
        var findings = new RunAnalysis(Run([Kill("1")]) with
        {
            Summary = Sample.Summary("id", complete: true) with
            {
                Neighbours = [new("shop-web-1", "web", NeighbourChange.Exited, 2 * Second, 1)],
            },
        });

        var answer = RunHeadline.Of(findings).Answer;
        Assert.Contains("db (primary) was killed.", answer, StringComparison.Ordinal);
        Assert.Contains("web exited at the kill, and is still down.", answer, StringComparison.Ordinal);
        Assert.Equal("kill n0 (db, primary)", ChartNames.FaultName(Assert.Single(findings.Faults)));
    }

    [Theory]
    [InlineData(true, 1, true)]
    [InlineData(true, 2, false)]
    [InlineData(false, 1, false)]
    public void An_outage_is_that_of_the_address_if_the_fault_that_caused_it_hit_the_only_address(
        bool isOnlyAddress, int cause, bool isSaid)
    {
        var run = Run([Kill("1"), Kill("9") with { Id = 2, Node = "n1" }]);
        var findings = new RunAnalysis(run with
        {
            Manifest = run.Manifest with { Containers = [new("n0", "shop-db-1", "db", "primary", isOnlyAddress)] },
            Summary = run.Summary with { Outages = [new(Second, 2 * Second, Second, Second) { FaultIds = [cause] }] },
        });

        Assert.Equal(isSaid, RunHeadline.Of(findings).Whole.Contains("that address's downtime", StringComparison.Ordinal));
    }

    [Fact]
    public void A_later_fault_names_the_role_that_the_node_had_by_then()
    {
        var run = Run([Kill("1"), Kill("9")]) with { Nodes = [NodeRowAt(5 * Second, "follower"), NodeRowAt(12 * Second, "leader")] };

        Assert.Equal(["n0 (db, primary)", "n0 (db, replica)"], run.Faults.Select(fault => NodeNames.Of(run, fault)));
    }

    private static NodeRow NodeRowAt(long nanos, string role) =>
        Testbed.Harness.Stores.NodeStatus.Row("n0", "up", default, null) with { TNs = nanos, Role = role };

    private static RunData Run(FaultRow[] faults) => new()
    {
        Manifest = Sample.Manifest("id") with { Containers = [new("n0", "shop-db-1", "db", "primary", IsOnlyAddress: false)] },
        Summary = Sample.Summary("id", complete: true),
        Faults = faults,
    };

    private static FaultRow Kill(string seconds) =>
        new(1, "kill", "n0", Nanos(seconds), Nanos(seconds), Nanos(seconds), null, null, "", "");

    private static long Nanos(string seconds) => long.Parse(seconds, CultureInfo.InvariantCulture) * Second;
}
