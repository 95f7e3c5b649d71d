using Testbed.Ecc;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>When a request of the workload is repeated. Both nodes of the cluster must answer it.</summary>
public sealed class ResendTests
{
    private readonly NullOutput _output = new() { Sent = [] };
    private readonly EccClientCore _client =
        new(new EccClientOptions { Nodes = 2, DataElements = 1, Seed = 3, MaxInFlight = 2 });

    private long _now;

    public ResendTests()
    {
        Advance();
        _client.LinkUp(new NodeId(0), _output);
        _client.LinkUp(new NodeId(1), _output);
    }

    [Theory]
    [InlineData(KvKind.Get)]
    [InlineData(KvKind.Put)]
    [InlineData(KvKind.Delete)]
    [InlineData(KvKind.Scan)]
    public void A_slow_node_gets_it_once(KvKind kind)
    {
        LetNodesServe();
        Submit(kind);
        Assert.Equal(2, TakeSent());

        Advance();

        Assert.Equal(0, TakeSent());
    }

    [Fact]
    public void A_node_that_may_have_been_starting_gets_it_again()
    {
        LetNodesServe();
        Submit(KvKind.Get);
        TakeSent();
        _client.LinkDown(new NodeId(1), _output);
        _client.LinkUp(new NodeId(1), _output);
        Assert.Equal(1, TakeSent());

        Advance();

        Assert.Equal(1, Assert.Single(_output.Sent!).To.Id);
    }

    [Fact]
    public void A_node_that_could_not_vote_yet_gets_it_again()
    {
        LetNodesServe();
        Submit(KvKind.Get);
        AnswerAll(isReady: false);

        Advance();

        Assert.Equal(2, TakeSent());
    }

    [Fact]
    public void A_node_that_was_reset_gets_it_again()
    {
        LetNodesServe();
        Submit(KvKind.Get);
        TakeSent();
        Submit(KvKind.Get, slot: 1);
        AnswerAll(isReady: true, incarnation: 2);

        Advance();

        Assert.Equal(2, TakeSent());
    }

    private void LetNodesServe()
    {
        Submit(KvKind.Get, slot: 1);
        AnswerAll(isReady: true);
    }

    private void Submit(KvKind kind, int slot = 0)
    {
        var operation = new ClientOperation(kind, "k"u8.ToArray(), "v"u8.ToArray(), 1, long.MaxValue);
        _client.Submit(slot, operation with { SparesBusyNodes = true }, _output);
    }

    private void AnswerAll(bool isReady, uint incarnation = 0)
    {
        var asked = _output.Sent!.ToList();
        TakeSent();
        foreach (var (to, message, _) in asked)
        {
            Assert.True(EccFetch.TryRead(message, out var fetch));
            var reply = new byte[EccFetchReply.MaxBytes(0)];
            var head = new EccReplyHead(fetch.OperationId, incarnation, isReady, default, default);
            var length = EccFetchReply.Write(reply, head, default, 0, 0, []);
            Assert.True(_client.Receive(new NodeId((byte)to.Id), reply.AsMemory(0, length), _output));
        }
    }

    private void Advance()
    {
        _now += 1_000_000;
        _client.Tick(new CoreTime(_now, _now), _output);
    }

    private int TakeSent()
    {
        var count = _output.Sent!.Count;
        _output.Sent.Clear();
        return count;
    }
}
