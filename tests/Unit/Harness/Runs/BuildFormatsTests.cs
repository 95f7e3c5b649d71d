using System.Text;
using Testbed.Harness;
using Testbed.Harness.Planning;
using Testbed.Node;
using Testbed.Node.Cores;
using Testbed.Node.Disk;
using Testbed.Operations;
using Testbed.Tests.Unit.Clusters;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Whether one build of the nodes can take the place of another, node by node.</summary>
public sealed class BuildFormatsTests
{
    private const string OfFirstRelease = "echo \"testbed-node: unknown option $1\" >&2; exit 64";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void The_build_of_today_says_what_it_understands_and_can_follow_itself()
    {
        foreach (var core in KnownCores.All)
        {
            var formats = Today(core.Name);
            Assert.Equal(FrameHello.CurrentVersion, formats.Wire);
            Assert.Equal(DirectoryIdentity.FormatsOf(core).Keys, formats.Stored.Keys);
            Assert.Null(formats.WhyNotAfter(formats, isStored: true));
        }
    }

    [Fact]
    public void Another_wire_or_a_log_that_it_cannot_read_keeps_a_build_out()
    {
        var before = Today("raft");
        Wording.Hold((before with { Wire = 99 }).WhyNotAfter(before, isStored: false));

        BuildFormats Reading(params int[] versions) => before with
        {
            Stored = new Dictionary<string, IReadOnlyList<int>>(before.Stored) { ["log"] = versions },
        };
        Wording.Hold(Reading(4, 5).WhyNotAfter(Reading(2, 3), isStored: true));
        Assert.Null(Reading(4, 5).WhyNotAfter(Reading(2, 3), isStored: false));
        Assert.Null(Reading(3, 4).WhyNotAfter(Reading(2, 3), isStored: true));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("[1]")]
    [InlineData("hello")]
    [InlineData("""{"schema":"testbed.formats/2","wire":6,"stored":{"ecc":{"log":[3]}}}""")]
    [InlineData("""{"schema":"testbed.formats/1","wire":6,"stored":{"raft":{"log":[3]}}}""")]
    [InlineData("""{"schema":"testbed.formats/1","wire":"6","stored":{"ecc":{"log":[3]}}}""")]
    public void What_is_no_answer_is_not_taken_for_one(string text) => Assert.Null(BuildFormats.Read(text, "ecc"));

    [Fact]
    public async Task Programs_are_asked_before_anything_is_touched()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the node programs are scripts of a Unix shell");
        using var tooOld = new ScriptedNodes(OfFirstRelease);
        using var alike = new ScriptedNodes("cat <<'E'\n"
            + """{"schema":"testbed.formats/1","wire":6,"stored":{"ecc":{"log":[3],"records":[1],"snapshots":[1]}}}"""
            + "\nE");
        using var other = new ScriptedNodes("cat <<'E'\n"
            + """{"schema":"testbed.formats/1","wire":7,"stored":{"ecc":{"log":[3]}}}""" + "\nE");
        using var stranger = new ScriptedNodes("echo hello");
        var options = new TestRun { Level = Durability.Os, NodeProgram = alike.Program };

        await BuildFormats.RequireAsync(options, alike.Program, alike.Program, options.Time, Cancel);
        var why = await Assert.ThrowsAsync<UsageException>(
            () => BuildFormats.RequireAsync(options, alike.Program, other.Program, options.Time, Cancel));
        Wording.Hold(why.Message);
        why = await Assert.ThrowsAsync<UsageException>(
            () => BuildFormats.RequireAsync(options, alike.Program, stranger.Program, options.Time, Cancel));
        Wording.Hold(why.Message);
        why = await Assert.ThrowsAsync<UsageException>(
            () => BuildFormats.RequireAsync(options, tooOld.Program, alike.Program, options.Time, Cancel));
        Assert.Contains("Testbed 0.11.0 or later", why.Message, StringComparison.Ordinal);
    }

    private static BuildFormats Today(string core)
    {
        using var said = new MemoryStream();
        FormatReport.Write([FormatReport.Option], said);
        return Assert.IsType<BuildFormats>(BuildFormats.Read(Encoding.UTF8.GetString(said.ToArray()), core));
    }
}
