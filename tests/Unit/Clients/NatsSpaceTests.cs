using System.Text.Json.Nodes;
using Testbed.Clients.Nats;

namespace Testbed.Tests.Unit.Clients;

public sealed class NatsSpaceTests
{
    private const string Usage = """{ "storage": 900, "limits": { "max_storage": 1000 } }""";

    [Theory]
    [InlineData(Usage, 3, 1000)]
    [InlineData($$"""{ "tiers": { "R1": {{Usage}} } }""", 1, 1000)]
    [InlineData($$"""{ "tiers": { "R3": {{Usage}} } }""", 3, 3000)]
    public void Only_the_limit_of_a_tier_holds_for_each_copy(string account, int replicas, long limit)
    {
        var space = NatsSpace.Of(JsonNode.Parse(account), replicas);

        Assert.Equal(limit, space.Limit!.Bytes);
        Assert.Equal(900, space.UsedBytes);
    }
}
