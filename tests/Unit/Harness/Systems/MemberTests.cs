using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Syntax;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Systems;

/// <summary>What descriptions say of members that come and go.</summary>
public sealed class MemberTests
{
    [Fact]
    public void A_node_that_joins_has_further_arguments_and_no_peer_that_was_removed()
    {
        var (etcd, start) = (ExternalSystems.Find("etcd")!, SystemFileTests.Start(1, "fsync"));
        Assert.DoesNotContain("existing", etcd.Launcher.Arguments(start));
        string[] joining = [.. etcd.Launcher.Arguments(start with
        {
            Joins = true, Places = [.. start.Places.Select(place => place with { IsRemoved = true })],
        })];
        Assert.Equal(["--initial-cluster-state", "existing"], joining[^2..]);
        Assert.Equal($"n1=http://{start.Places[1].Reach}", joining[Array.IndexOf(joining, "--initial-cluster") + 1]);
    }

    [Theory]
    [InlineData("""{"ID":"7","name":"n1","peerURLs":["http://n1:2380"]}""")]
    [InlineData("""{"ID":"7", "name":"n1", "peerURLs":["http://n1:2380"]}""")]
    [InlineData("""{"ID":"7", "peerURLs":["http://n1:2380"]}""")]
    public void A_member_of_etcd_is_found_however_the_build_spaces_its_JSON(string answer)
    {
        var find = ExternalSystems.Find("etcd")!.File.Members.Find!;
        var pattern = find.Matches.ToString().Replace("{member_reach}", "n1:2380", StringComparison.Ordinal);

        Assert.Equal("7", Regex.Match(answer, pattern).Groups[Placeholders.Found].Value);
    }

    [Theory]
    [InlineData("""{ "find": { "http": "/" } }""")]
    [InlineData("""{ "remove": { "http": "/{found}" } }""")]
    [InlineData("""{ "add": { "http": "/{member_nmae}" } }""")]
    public void Steps_that_cannot_work_are_refused(string members) =>
        Wording.Hold(Assert.Throws<UsageException>(() => SystemFile.Read(
            "mine", $$"""{ "promises": "nothing", "client": "resp", "members": {{members}} }""")).Message);

    [Fact]
    public async Task An_external_node_is_replaced_when_that_is_asked_for_and_never_at_random()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("run", "--system", "etcd", "--fault", "replace:n1@5s"));
        Assert.Equal(FaultKinds.Replace, Assert.Single(cli.Captured!.CompileFaults().Faults).Kind);
        Assert.Equal(0, await cli.Run("run", "--system", "etcd", "--chaos", "rough", "--duration", "20m", "--seed", "1"));
        Assert.DoesNotContain(cli.Captured.CompileFaults().Faults, fault => fault.Kind == FaultKinds.Replace);
    }
}
