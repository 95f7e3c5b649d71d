using Testbed.Clients.Mongo;

namespace Testbed.Tests.Unit.Clients;

public sealed class MongoConcernsTests
{
    [Theory]
    [InlineData("write_concern=majority journal=false", 3, "", false)]
    [InlineData("write_concern=1", 1, "", false)]
    [InlineData("write_concern=1", 3, "LosesWrites", false)]
    [InlineData("write_concern=2", 3, "", false)]
    [InlineData("write_concern=2", 4, "LosesWrites", false)]
    [InlineData("write_concern=2", null, "LosesWrites", false)]
    [InlineData("write_concern=3 journal=false", 3, "LosesWrites", true)]
    [InlineData("read_concern=majority", 3, "UnsafeReads", false)]
    public void Only_concerns_that_permit_an_anomaly_weaken_the_promises(
        string settings, int? members, string weaknesses, bool skipsDisk)
    {
        var caveats = Concerns(settings).Caveats(members).ToList();

        Assert.Equal(weaknesses, string.Join(' ', caveats.Select(caveat => caveat.Weakness)));
        Assert.Equal(skipsDisk, caveats.Exists(caveat => caveat.SkipsDisk));
    }

    [Theory]
    [InlineData("write_concern=3", """{ "w" : 3, "j" : true, "wtimeout" : 1000 }""")]
    [InlineData("journal=false write_timeout_ms=5", """{ "w" : "majority", "j" : false, "wtimeout" : 5 }""")]
    public void A_write_waits_for_the_journal_and_times_out_by_default(string settings, string sent) =>
        Assert.Equal(sent, Concerns(settings).Write(1000).ToString());

    private static MongoConcerns Concerns(string settings) =>
        new(settings.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]));
}
