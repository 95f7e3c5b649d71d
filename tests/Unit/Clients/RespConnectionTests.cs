using System.Net;
using System.Text;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Clients.Resp;

namespace Testbed.Tests.Unit.Clients;

/// <summary>Each reply reaches its own command, or none.</summary>
public sealed class RespConnectionTests : IDisposable
{
    private const string Wait = "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$3\r\n500\r\n";

    private readonly ScriptedPeer _server = new();
    private readonly RespConnection _connection;

    public RespConnectionTests() => _connection = Connect(_server.Address);

    public void Dispose()
    {
        _connection.Dispose();
        _server.Dispose();
    }

    [Theory]
    [InlineData("+OK\r\n")]
    [InlineData("-ERR no\r\n")]
    [InlineData(":-12\r\n")]
    [InlineData("$-1\r\n")]
    [InlineData("$0\r\n\r\n")]
    [InlineData("$7\r\n\r\n+OK\r\n\r\n")]
    [InlineData("*3\r\n$1\r\na\r\n*1\r\n:1\r\n*-1\r\n")]
    public void A_reply_is_read_only_when_it_is_whole_and_not_beyond_its_end(string text)
    {
        var bytes = Encoding.ASCII.GetBytes(text + "+NEXT\r\n");
        Assert.All(Enumerable.Range(0, bytes.Length), length =>
            Assert.Equal(length < text.Length ? 0 : text.Length, RespReply.Read(bytes.AsSpan(0, length), out _)));
    }

    [Fact]
    public async Task A_reply_that_comes_after_its_deadline_is_not_taken_for_that_of_the_next_command()
    {
        var (patient, late) = (Send("a"), Send("b", millis: 20));
        Assert.Equal(Delivery.Late, await EndOf(late));
        var next = Send("c");
        await _server.ExpectAsync(Command("a") + Command("b") + Command("c"));
        await _server.WriteAsync("+a\r\n+b\r\n+c\r\n");
        Assert.Equal((Delivery.Answered, Delivery.Answered), (await EndOf(patient), await EndOf(next)));
        Assert.Equal(("a", "c"), (patient.Reply.Text, next.Reply.Text));
    }

    [Fact]
    public async Task A_late_reply_to_a_write_shows_that_the_connection_for_reads_waits_behind_a_backlog()
    {
        using var unanswered = new ScriptedPeer();
        using var reads = Connect(unanswered.Address);
        reads.Sibling = _connection;
        var session = new RespSession(new RespRole(reads, IsReplica: false, Slots: null));
        var late = Send("a", millis: 20);
        Assert.Equal(Delivery.Late, await EndOf(late));
        var next = Send("b");
        Assert.Equal(long.MinValue, session.HeardAt);

        await _server.WriteAsync("+a\r\n+b\r\n");
        await EndOf(next);

        Assert.NotEqual(long.MinValue, session.HeardAt);
        Assert.Equal(_connection.HeardAt, session.HeardAt);
    }

    [Fact]
    public async Task Commands_of_many_threads_get_their_own_replies_however_those_are_cut()
    {
        const int Seed = 5, Count = 400, Digits = 200_000;
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {Seed}");
        static string Value(string key) => key.PadRight(key.EndsWith("00", StringComparison.Ordinal) ? Digits : 9, '\n');
        var random = new Random(Seed);
        var asking = Task.WhenAll(Enumerable.Range(1000, Count).Select(number => Task.Run(async () => Assert.Equal(
            Value($"{number}"), (await _connection.AskAsync(long.MaxValue, $"{number}"))?.Text), _server.Timeout)));
        for (var i = 0; i < Count; i++)
        {
            var value = Value(Encoding.ASCII.GetString(await _server.ReadAsync(Command("1000").Length))[8..12]);
            foreach (var piece in Encoding.ASCII.GetBytes($"${value.Length}\r\n{value}\r\n")
                .Chunk(random.Next(1, value.Length)))
            {
                await _server.WriteAsync(piece);
            }
        }

        await asking.WaitAsync(_server.Timeout);
    }

    [Theory]
    [InlineData("$5\r\nab", true)]
    [InlineData("$1\r\nab\r\n+OK\r\n", false)]
    [InlineData("HTTP/1.1 400\r\n+OK\r\n", false)]
    [InlineData("$-2\r\n+OK\r\n", false)]
    public async Task After_half_a_reply_or_nonsense_what_was_sent_is_in_doubt_and_nothing_more_is_sent(
        string reply, bool hangsUp)
    {
        RespCall[] calls = [Send("a"), Send("b")];
        await _server.ExpectAsync(Command("a") + Command("b"));
        await _server.WriteAsync(reply);
        if (hangsUp)
        {
            _server.HangUp();
        }

        var ends = await Task.WhenAll(calls.Select(EndOf));
        Assert.Equal([Delivery.Broken, Delivery.Broken], ends);
        Assert.Equal(Delivery.Refused, await EndOf(Send("c")));
    }

    [Fact]
    public async Task Where_nobody_listens_nothing_was_sent()
    {
        using var nobody = Connect(new DnsEndPoint("127.0.0.1", ClosedPort()));
        Assert.Equal(Delivery.Unreachable, await EndOf(nobody.Send(long.MaxValue, false, new byte[1])));

        static int ClosedPort()
        {
            using var gone = new ScriptedPeer();
            return gone.Address.Port;
        }
    }

    [Fact]
    public async Task Commands_do_not_pile_up_before_a_server_that_reads_nothing()
    {
        var (value, sent) = (new byte[4 << 20], 0);
        while (await EndOf(_connection.Send(TimeProvider.System.After(5), false, value)) == Delivery.Late)
        {
            Assert.InRange(++sent, 1, 20);
        }

        Assert.False(_connection.IsClosed);
    }

    [Fact]
    public async Task A_wait_speaks_only_for_earlier_writes_and_later_ones_share_the_next()
    {
        var writes = new ReplicatedWrites(_connection, replicas: 1);
        Task<bool> Write(string word)
        {
            Send(word);
            return writes.AreReplicatedAsync();
        }

        Task<bool>[] all = [Write("a"), Write("b"), Write("c")];
        await _server.ExpectAsync(Command("a") + Wait + Command("b") + Command("c"));
        await _server.WriteAsync("+OK\r\n-ERR no longer a primary\r\n+OK\r\n+OK\r\n");
        await _server.ExpectAsync(Wait);
        await _server.WriteAsync(":1\r\n");
        var ends = await Task.WhenAll(all).WaitAsync(_server.Timeout);
        Assert.Equal([false, true, true], ends);
    }

    [Theory]
    [InlineData("123456789", 0x31C3)]
    [InlineData("foo", 12182)]
    [InlineData("a{foo}{b}", 12182)]
    [InlineData("foo{}{bar}", 8363)]
    public void A_key_has_the_slot_that_redis_gives_it(string key, int slot) =>
        Assert.Equal(slot, HashSlots.Of(Encoding.ASCII.GetBytes(key)));

    [Fact]
    public void A_node_tells_whose_slots_are_whose()
    {
        var nodes = """
            a ::1:7000@17000,name master - 0 0 4 connected 0-99 200 [100-<-b]
            b :7001@17001 master,fail - 0 0 2 disconnected 100-199
            c 10.0.0.3:7002@17002 myself,slave a 0 0 4 connected
            d :0@0 master,noaddr - 0 0 1 disconnected 300

            """;
        Assert.Equal(
        [
            new(0, 99, new("::1", 7000), 4, false, true), new(200, 200, new("::1", 7000), 4, false, true),
            new HashSlots(100, 199, new("asked", 7001), 2, false, false),
        ], HashSlots.Parse(nodes, new DnsEndPoint("asked", 7002)));
    }

    [Fact]
    [Slow]
    public async Task A_node_whose_first_answer_is_late_keeps_its_connection()
    {
        const string Asking = "*2\r\n$4\r\nINFO\r\n$11\r\nreplication\r\n*2\r\n$7\r\nCLUSTER\r\n$5\r\nNODES\r\n";
        const string Answer = "+role:slave\r\n-ERR no cluster\r\n";
        using var slow = new ScriptedPeer();
        var heard = new TaskCompletionSource<RespRole>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var node = new RespNode(
            slow.Address, 0, new RespLogin(new ExternalClientOptions { Nodes = [], Seed = 1 }), replicas: 0,
            heard.TrySetResult, _ => false, slow.Timeout);

        // This returns once the node is overdue.
        await node.OpenAsync();
        await slow.ExpectAsync(Asking);
        await slow.WriteAsync(Answer);

        Assert.True((await heard.Task.WaitAsync(slow.Timeout)).IsReplica);
    }

    [Fact]
    public async Task A_caller_outside_the_load_never_continues_on_the_socket_event_thread()
    {
        // The first reply may be read by the thread that connected.
        for (var round = 0; round < 5; round++)
        {
            var isOnPool = _connection.AskAsync(long.MaxValue, "a").ContinueWith(
                _ => Thread.CurrentThread.IsThreadPoolThread, _server.Timeout,
                TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            await _server.ExpectAsync(Command("a"));
            await _server.WriteAsync("+a\r\n");
            Assert.True(await isOnPool);
        }
    }

    private static string Command(string word) => $"*1\r\n${word.Length}\r\n{word}\r\n";

    private static RespConnection Connect(DnsEndPoint server) => new(
        server, new RespLogin(new ExternalClientOptions { Nodes = [], Seed = 1 }), CancellationToken.None);

    private RespCall Send(string word, long millis = 60_000) =>
        _connection.Send(TimeProvider.System.After(millis), false, Encoding.ASCII.GetBytes(word));

    private Task<Delivery> EndOf(RespCall call) => call.Task.WaitAsync(_server.Timeout);
}
