using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Web;
using CsCheck;
using Testbed.Client;
using Testbed.Clients.Http;
using Testbed.Harness;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using static Testbed.Tests.Unit.Clients.HttpStandIn;

namespace Testbed.Tests.Unit.Clients;

/// <summary>From the text of a description to the bytes that a server gets.</summary>
public sealed partial class HttpStoreClientTests
{
    private const string Read = "'read': 'GET /kv/{key}', ";
    private const string Plain = Read + "'write': 'PUT /kv/{key}', ";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly byte[] Key = "k"u8.ToArray();

    [Theory]
    [InlineData("PUT /kv/{key}")]
    [InlineData("POST /set/{key}/{value}")]
    [InlineData("GET /set?key={key}&value={value}")]
    public async Task A_write_is_sent_once_and_is_unknown_when_the_server_hangs_up(string write)
    {
        using var server = new HttpStandIn(request => IsRead(request) ? Answer(404) : null);
        await using var client = Connect(Read + $"'write': '{write}', 'delete': 'DELETE /kv/{{key}}'", [server.Address]);

        // The writes find a connection that was used before.
        await client.GetAsync(Key, Patience);
        await client.GetAsync(Key, Patience);
        Assert.Equal(Outcome.Unknown, (await client.PutAsync(Key, Key, Patience)).Outcome);
        await client.GetAsync(Key, Patience);
        Assert.Equal(Outcome.Unknown, (await client.DeleteAsync(Key, Patience)).Outcome);

        Assert.Equal(2, server.Requests.Count(request => !IsRead(request)));
    }

    [Theory]
    [InlineData(202, "", false)]
    [InlineData(301, "", false)]
    [InlineData(302, "", false)]
    [InlineData(303, "", false)]
    [InlineData(404, "", false)]
    [InlineData(500, "not leader", false)]
    [InlineData(503, "timeout", false)]
    [InlineData(503, "not leader", true)]
    [InlineData(307, "", true)]
    [InlineData(308, "", true)]
    public async Task A_write_goes_on_to_another_node_only_after_proof_of_no_effect(int status, string body, bool goesOn)
    {
        using var leader = new HttpStandIn(_ => Answer(204));
        using var follower = new HttpStandIn(_ => Answer(status, body, $"Location: http://{leader.Address}/kv/k"));
        await using var client = Connect(
            Plain + "'no_effect': { 'status': 503, 'matches': 'not leader' }", [follower.Address, leader.Address]);

        var put = await client.PutAsync(Key, Key, Patience);

        Assert.Equal(goesOn ? Outcome.Ok : Outcome.Unknown, put.Outcome);
        Assert.Single(follower.Requests);
        Assert.Equal(goesOn ? 1 : 0, leader.Requests.Count);
        Assert.Equal(leader.Requests.Count, client.Counters()["resends"] + client.Counters()["redirects"]);
    }

    [Theory]
    [InlineData(429, 1)]
    [InlineData(503, 2)]
    public async Task A_busy_node_gets_a_request_of_the_workload_at_most_once(int status, int sends)
    {
        using var first = new HttpStandIn(_ => Answer(status));
        using var second = new HttpStandIn(_ => Answer(status));
        await using var client = Connect(Plain, [first.Address, second.Address]);

        var read = await WorkloadRead.SendAsync(client);

        Assert.Equal((sends, sends), (read.Sends, first.Requests.Count + second.Requests.Count));
    }

    [Fact]
    public async Task A_redirect_to_a_server_outside_the_cluster_is_not_followed()
    {
        using var stranger = new HttpStandIn(_ => Answer(200));
        using var first = new HttpStandIn(_ => Answer(307, "", $"Location: http://{stranger.Address}/kv/k"));
        using var second = new HttpStandIn(_ => Answer(200));
        await using var client = Connect(Plain, [first.Address, second.Address], pinned: 0);

        Assert.Equal(1, (await client.PutAsync(Key, Key, Patience)).Node);
        Assert.Equal(1, (await client.GetAsync(Key, Patience)).Node);

        Assert.Equal(2, first.Requests.Count);
        Assert.Equal(0, stranger.Connections);
    }

    [Theory]
    [InlineData(null, Outcome.Ok)]
    [InlineData(0, Outcome.Failed)]
    public async Task A_node_that_is_down_is_left_unless_the_client_is_pinned_to_it(int? pinned, Outcome outcome)
    {
        using var down = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        down.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var other = new HttpStandIn(_ => Answer(200));
        await using var client = Connect(Plain, [down.LocalEndPoint!.ToString()!, other.Address], pinned);

        var put = await client.PutAsync(Key, Key, pinned is null ? Patience : TimeSpan.FromMilliseconds(300));

        Assert.Equal(outcome, put.Outcome);
    }

    [Theory]
    [InlineData("", 1, true)]
    [InlineData("'local_read': 'GET /local/{key}'", 0, false)]
    public async Task Only_a_local_read_speaks_for_a_replica_and_it_follows_no_redirect(string local, int node, bool mayBeForwarded)
    {
        var asked = 0;
        using var leader = new HttpStandIn(_ => Answer(200));
        using var follower = new HttpStandIn(
            _ => Answer(asked++ == 0 ? 307 : 404, "", $"Location: http://{leader.Address}/kv/k"));
        await using var client = Connect(Plain + local, [follower.Address, leader.Address], pinned: 0);

        var read = await client.ReadReplicaAsync(Key, Patience);

        Assert.Equal(node, read.Node);
        Assert.Equal(mayBeForwarded, read.MayBeForwarded);
    }

    [Fact]
    public async Task No_connection_to_a_server_of_the_first_version_of_HTTP_is_used_twice()
    {
        using var server = new HttpStandIn(_ => "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n");
        await using var client = Connect(Plain, [server.Address]);

        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Patience)).Outcome);
        }

        Assert.True(server.Connections >= 10);
    }

    [Theory]
    [InlineData("""{"kvs":[{"value":"aGk"}]}""", Outcome.Ok, "hi")]
    [InlineData("""{"kvs":[{"value":"a?k"}]}""", Outcome.Ok, "a?k")]
    [InlineData("""{"kvs":null}""", Outcome.NotFound, "")]
    [InlineData("""{"kvs":[{}]}""", Outcome.Failed, "")]
    [InlineData("<html>", Outcome.Failed, "")]
    public async Task A_damaged_value_reaches_the_check_and_a_strange_answer_is_no_absence(string body, Outcome outcome, string value)
    {
        using var server = new HttpStandIn(_ => Answer(200, body));
        await using var client = Connect(
            "'read': { 'request': 'GET /{key}', 'value': 'kvs[0].value', 'absent': { 'status': 200, 'lacks': 'kvs' } },"
            + "'write': 'PUT /{key}'", [server.Address]);

        var read = await client.GetAsync(Key, Patience);

        Assert.Equal(outcome, read.Outcome);
        Assert.Equal(value, Encoding.UTF8.GetString(read.Value.Span));
    }

    [Theory]
    [InlineData("'PUT /kv/{key}'")]
    [InlineData("{ 'request': 'post /kv', 'body': { '$set': { '{key}': '{value}' }, /* remark */ 'as': '{{key}}', } }")]
    [InlineData("{ 'request': 'POST /kv', 'body': 'k={key}&v={value}' }")]
    [InlineData("{ 'request': 'POST /kv?v={value}', 'headers': { 'X-Key': '{key}' } }")]
    public async Task Keys_and_values_are_escaped_for_their_place(string write)
    {
        using var server = new HttpStandIn(_ => Answer(200));
        await using var client = Connect(
            Read + "'value_encoding': 'base64', 'settings': { 'user': 'me', 'password': 'mine' }, 'write': " + write,
            [server.Address]);

        await client.PutAsync("../a b&\"{value}\\"u8.ToArray(), new byte[] { 0xfb, 0xff }, Patience);

        Wording.Hold(Assert.Single(server.Requests));
    }

    [Fact]
    public async Task A_key_with_a_line_break_is_never_sent_in_a_header()
    {
        using var server = new HttpStandIn(_ => Answer(200));
        await using var client = Connect(Plain + "'headers': { 'X-Key': '{key}' }", [server.Address]);

        await client.PutAsync("a\r\nb"u8.ToArray(), Key, Patience);

        Assert.Empty(server.Requests);
        Wording.Hold(client.Fault);
    }

    [Fact]
    public void Other_decoders_get_back_what_was_escaped()
    {
        Gen.Byte.Array.Sample(bytes => HttpUtility.UrlDecodeToBytes(Fill(TextPlace.Url, bytes)).SequenceEqual(bytes));
        Gen.String.Select(text => Encoding.UTF8.GetBytes(text)).Sample(bytes =>
            JsonSerializer.Deserialize<string>($"\"{Fill(TextPlace.JsonString, bytes)}\"") == Encoding.UTF8.GetString(bytes));
        Gen.Select(Gen.Enum<ByteEncoding>(), Gen.Byte.Array)
            .Sample((encoding, bytes) => encoding.Decode(encoding.Encode(bytes)).SequenceEqual(bytes));

        static string Fill(TextPlace place, byte[] key) =>
            new HttpTemplate([new("key", true)], place, new Dictionary<string, string>()).FillText(new(key, [], []));
    }

    [Theory]
    [InlineData(Read)]
    [InlineData(Read + "'write': '/kv/{key}'")]
    [InlineData(Read + "'write': 'PUT http://{host}/{key}'")]
    [InlineData(Read + "'write': 'PUT /kv'")]
    [InlineData(Read + "'write': 'PUT /kv/{kye}'")]
    [InlineData(Read + "'write': { 'request': 'PUT /{key}', 'body': 'x' }")]
    [InlineData(Plain + "'cas': 'PUT /{key}'")]
    [InlineData(Plain + "'cas': 'PUT /{key}?was={expected}'")]
    [InlineData(Plain + "'headers': { 'Expect': '100-continue' }")]
    [InlineData(Plain + "'headers': { 'A: b': 'c' }")]
    [InlineData(Plain + "'no_effect': '5xx'")]
    [InlineData(Plain + "'settings': { 'replica_reads': true }")]
    public void A_mistake_in_a_request_is_refused_in_one_line(string keys) =>
        Wording.Hold(Assert.Throws<UsageException>(() => Describe(keys)).Message);

    [Fact]
    public void A_run_does_not_keep_the_header_that_authorizes_it() => Assert.DoesNotContain(
        "opensesame", Describe(Plain + "'headers': { 'Authorization': 'Bearer opensesame' }").Text, StringComparison.Ordinal);

    private static bool IsRead(string request) => request.StartsWith("GET /kv/", StringComparison.Ordinal);

    private static SystemFile Describe(string keys) => SystemFile.Read(
        "mine", ("{ 'promises': 'linearizable', 'client': { 'kind': 'http', " + keys + " } }").Replace('\'', '"'));

    private static IKvClient Connect(string keys, string[] nodes, int? pinned = null) =>
        new ExternalSystem(Describe(keys)).Client.Connect(
            new KvClientOptions { Strategy = "mine", Nodes = nodes, Seed = 0, PinnedNode = pinned, MaxValueBytes = 100 },
            SystemSettings.None);
}
