using System.Text.Json.Nodes;
using Testbed.Node;
using Testbed.Node.Costs;

namespace Testbed.Tests.Unit.Node;

/// <summary>What <c>testbed-node --costs</c> counts.</summary>
public sealed class CostTests
{
    private static readonly string[] Counters =
        ["messages", "message_bytes", "rounds", "log_records", "log_bytes"];

    // A value of 1,024 B, for each of three requests the key and a number, for each answer that number and a
    // version: see docs/design/ecc.md.
    private const int MinBytesOfGet = 1024 + (3 * (11 + 8)) + (3 * (8 + 16));

    [Fact]
    public void Two_counts_of_one_build_are_the_same_to_the_last_byte()
    {
        var (first, second) = (Count(), Count());
        Assert.Equal(
            first.Select(cost => string.Join(' ', Counters.Select(c => cost[c]!.ToJsonString()))),
            second.Select(cost => string.Join(' ', Counters.Select(c => cost[c]!.ToJsonString()))));
        Assert.Equal(["cas", "get", "put"], OperationsOf(first, "raft"));
        Assert.Equal(["get", "put"], OperationsOf(first, "ecc"));
    }

    [Fact]
    public void A_healthy_cluster_costs_what_the_protocols_say()
    {
        var costs = Count();
        double Each(string strategy, string operation, string counter) => costs
            .Where(c => (string)c["strategy"]! == strategy && (string)c["operation"]! == operation
                && (int)c["value_bytes"]! == 1024)
            .Select(c => (double)c[counter]! / (double)c["operations"]!).Single();

        // Raft: a request, an append to each follower with its answer, the client's answer; one record each.
        Assert.Equal(10, Each("raft", "put", "messages"));
        Assert.Equal(5, Each("raft", "put", "log_records"));
        Assert.InRange(Each("raft", "put", "message_bytes"), 5 * 1024, 6 * 1024);

        // ECC: no node gets more than a third of the value, and gets take one round.
        Assert.InRange(Each("ecc", "put", "message_bytes"), 5 * 1024 / 3, 3 * 1024);
        Assert.Equal(1, Each("ecc", "get", "rounds"));
        Assert.Equal(2 * 3, Each("ecc", "get", "messages"));
        Assert.InRange(Each("ecc", "get", "message_bytes"), MinBytesOfGet, 1.3 * MinBytesOfGet);
        Assert.Equal(0, Each("ecc", "get", "log_records"));
    }

    [Fact]
    public void One_message_more_for_each_write_is_seen()
    {
        var (quiet, chatty) = (Count(), Count("--test-chatter"));
        foreach (var (before, now) in quiet.Zip(chatty))
        {
            var isRaftWrite = (string)now["strategy"]! == "raft" && (string)now["operation"]! != "get";
            Assert.Equal(isRaftWrite ? (long)now["operations"]! : 0,
                (long)now["messages"]! - (long)before["messages"]!);
        }
    }

    [Fact]
    public void Other_options_beside_it_are_refused() => Assert.Equal("--costs cannot be combined with --id",
        Assert.Throws<NodeOptionsException>(
            () => CostReport.Write(["--costs", "--id", "0"], Stream.Null)).Message);

    private static List<JsonNode> Count(params string[] more)
    {
        using var output = new MemoryStream();
        CostReport.Write(["--costs", .. more], output);
        output.Position = 0;
        return [.. JsonNode.Parse(output)!["costs"]!.AsArray().Select(cost => cost!)];
    }

    private static IEnumerable<string> OperationsOf(List<JsonNode> costs, string strategy) => costs
        .Where(c => (string)c["strategy"]! == strategy).Select(c => (string)c["operation"]!)
        .Distinct().Order(StringComparer.Ordinal);
}
