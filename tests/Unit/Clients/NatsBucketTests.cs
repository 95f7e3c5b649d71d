using System.Text.Json.Nodes;
using Testbed.Clients;
using Testbed.Clients.Nats;

namespace Testbed.Tests.Unit.Clients;

public sealed class NatsBucketTests
{
    [Theory]
    [InlineData("""{ "max_age": 4000000000 }""", "max_age of 4 s")]
    [InlineData("""{ "discard": "old", "max_bytes": 1000, "max_msgs": -1 }""", "max_bytes")]
    [InlineData("""{ "discard": "old", "max_msgs": 10 }""", "max_msgs")]
    [InlineData("""{ "retention": "interest" }""", "retention=interest")]
    [InlineData("""{ "storage": "memory" }""", "storage=memory")]
    public void A_setting_that_drops_values_is_named(string config, string words)
    {
        var caveat = Assert.Single(NatsBucket.Caveats(JsonNode.Parse(config)));

        Assert.Equal(Weakness.LosesWrites, caveat.Weakness);
        Assert.Contains(words, caveat.Why, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{ "max_age": 0, "discard": "new", "max_bytes": 1000, "retention": "limits", "storage": "file" }""")]
    public void A_bucket_that_keeps_its_values_keeps_its_promises(string config) =>
        Assert.Empty(NatsBucket.Caveats(JsonNode.Parse(config)));
}
