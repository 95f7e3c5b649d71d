using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Tests.Unit.Clients;
using static Testbed.Tests.Unit.Clients.HttpStandIn;

namespace Testbed.Tests.Unit.Systems;

public sealed class ProbeTests
{
    private const string AsksPage = "'leader': { 'http': '/leader' }";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(302)]
    [InlineData(307)]
    [InlineData(503)]
    public async Task A_node_that_refuses_or_redirects_the_leader_probe_is_a_follower(int status)
    {
        using var other = new HttpStandIn(_ => Answer(200));
        using var node = new HttpStandIn(_ => Answer(status, "", $"Location: http://{other.Address}/leader"));

        Assert.Equal("follower", await RoleAsync(AsksPage, node.Address));
        Assert.Equal(0, other.Connections);
    }

    [Fact]
    public async Task A_failed_leader_command_means_a_follower_only_if_the_node_takes_connections()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "it needs the program false");
        const string fails = "'leader': { 'command': 'false' }";
        using var up = new HttpStandIn(_ => null);
        using var down = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        down.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        Assert.Equal("follower", await RoleAsync(fails, up.Address));
        Assert.Null(await RoleAsync(fails, down.LocalEndPoint!.ToString()!));
    }

    [Fact]
    public async Task A_probe_follows_a_redirect_within_its_node()
    {
        using var node = new HttpStandIn(request =>
            request.Contains("/leader/", StringComparison.Ordinal) ? Answer(200) : Answer(301, "", "Location: /leader/"));

        Assert.Equal("leader", await RoleAsync(AsksPage, node.Address));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public async Task Only_a_step_follows_a_redirect_to_another_server_and_only_within_the_cluster(
        bool isStep, bool isMember, bool isFollowed)
    {
        using var other = new HttpStandIn(_ => Answer(200));
        using var node = new HttpStandIn(_ => Answer(307, "", $"Location: http://{other.Address}/join"));
        using var transport = new ProbeTransport(null);
        var values = Describe(AsksPage).File
            .Values(NodePlace.Of(isMember ? [node.Address, other.Address] : [node.Address]));
        var probe = (isStep ? new ClusterStep() : new Probe()) with { Http = "/join", Post = "{}" };

        Assert.Equal(isFollowed, (await probe.AskAsync(transport, values, Cancel)).IsYes);
        Assert.Equal(isFollowed, other.Requests.Any(request => request.StartsWith("POST", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_probe_keeps_no_cookies()
    {
        using var node = new HttpStandIn(_ => Answer(200, "", "Set-Cookie: node=1"));
        using var probe = ProbeOf(AsksPage, node.Address);

        await probe.StatusAsync(node.Address, Cancel);
        await probe.StatusAsync(node.Address, Cancel);

        Assert.Equal(node.Requests.First(), node.Requests.ElementAt(1));
    }

    [Theory]
    [InlineData("utf8", "yes")]
    [InlineData("utf-7", "yes")]
    [InlineData("windows-1252", "yes \u00e9")]
    [InlineData("utf-16", "y\0e\0s\0")]
    public async Task A_page_is_read_whatever_charset_it_names(string charset, string body)
    {
        using var node = new HttpStandIn(_ => Answer(200, body, "Content-Type: text/plain; charset=" + charset));

        Assert.Equal("leader", await RoleAsync("'leader': { 'http': '/', 'matches': 'yes' }", node.Address));
    }

    [Theory]
    [InlineData("n0 at 127.0.0.1 {id}", "leader")]
    [InlineData("n1 at 127.0.0.1 {id}", "follower")]
    [InlineData("n0 at 127x0x0x1 {id}", "follower")]
    public async Task Placeholders_in_a_pattern_match_their_values_literally(string body, string role)
    {
        using var node = new HttpStandIn(_ => Answer(200, body));

        Assert.Equal(role, await RoleAsync("'leader': { 'http': '/', 'matches': '{name} [a-z]{2} {host} {{id}}' }", node.Address));
    }

    [Fact]
    public async Task A_node_that_answers_in_plain_text_gets_no_TLS_handshake_while_it_is_not_ready()
    {
        using var node = new HttpStandIn(_ => Answer(503));
        using var probe = ProbeOf("'start': { 'program': 'x', 'ready': { 'http': '/health' } }", node.Address);

        Assert.False(await probe.IsServingAsync(node.Address, Cancel));

        Assert.Equal(node.Requests.Count, node.Connections);
    }

    [Theory]
    [InlineData("etcd", "compact", "etcdserver: mvcc: required revision has been compacted", true)]
    [InlineData("etcd", "compact", "etcdserver: mvcc: required revision is a future revision", false)]
    [InlineData("redis", "rewrite-log", "-ERR Background append only file rewriting already in progress", true)]
    [InlineData("redis", "rewrite-log", "-NOAUTH Authentication required.", false)]
    public async Task Only_the_refusal_that_an_action_names_means_that_it_is_done(
        string store, string action, string refusal, bool isDone)
    {
        using var node = new HttpStandIn(_ => Answer(400, refusal));
        using var transport = new ProbeTransport(null);
        var system = ExternalSystems.Find(store)!;
        var values = system.File.Values(NodePlace.Of([node.Address]));
        var answer = await new Probe { Http = "/" }.AskAsync(transport, values, Cancel);

        Assert.Equal(isDone, system.File.Actions[action][^1].IsAlreadyDone(answer, values));
    }

    [Fact]
    public async Task A_command_inherits_a_removed_variable_only_for_an_attached_node()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "it needs the program printenv");
        Environment.SetEnvironmentVariable("PROBE_TEST_DATABASE", "other");
        var system = Describe("'start': { 'program': 'x', 'environment': { 'PROBE_TEST_*': null } },"
            + "'actions': { 'show': { 'command': 'printenv PROBE_TEST_DATABASE' } }");
        var started = system.File.Values([new NodePlace { Address = "n0:1", Reach = "n0:1" }]);
        var attached = system.File.Values(NodePlace.Of(["n0:1"]));
        using var transport = new ProbeTransport(null);
        var show = system.File.Actions["show"][0];

        Assert.False((await show.AskAsync(transport, started, Cancel)).IsYes);
        Assert.True((await show.AskAsync(transport, attached, Cancel)).IsYes);
    }

    private static async Task<string?> RoleAsync(string keys, string address)
    {
        using var probe = ProbeOf(keys, address);
        var status = await probe.StatusAsync(address, Cancel);
        return status?["role"];
    }

    private static ExternalProbe ProbeOf(string keys, string address) =>
        (ExternalProbe)Describe(keys).CreateProbe(NodePlace.Of([address]));

    private static ExternalSystem Describe(string keys) =>
        new(SystemFile.Read("mine", ("{ 'promises': 'nothing', 'client': 'resp', " + keys + " }").Replace('\'', '"')));
}
