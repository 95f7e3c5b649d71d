using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>Which nodes gets ask at (5,3), and what they make of the answers.</summary>
public sealed class ReadChoiceTests
{
    private const int Gets = 20;
    private static readonly EccCode Code = new(5, 3);
    private static readonly EccVersion Version = EccVersion.Of(1_000, 7, 0, 0, 3);
    private readonly NullOutput _output = new() { Sent = [] };
    private readonly List<(Endpoint To, byte[] Message, bool AfterDurable)> _asked = [];
    private readonly EccClientCore _client = new(
        new EccClientOptions { Nodes = 5, DataElements = 3, Seed = 3, MaxInFlight = Gets });

    private long _now = 1_000;
    private int _valueBytes = 300;

    public ReadChoiceTests()
    {
        BeginBatch();
        for (byte i = 0; i < 5; i++)
        {
            _client.LinkUp(new NodeId(i), _output);
        }
    }

    [Fact]
    public void A_get_that_begins_alone_asks_the_nodes_with_data_elements()
    {
        for (var slot = 0; slot < Gets; slot++)
        {
            BeginBatch();
            Assert.Equal(Joined(Enumerable.Range(0, 3).Select(index => NodeOf(index, slot))), Ask(slot));
        }
    }

    [Fact]
    public void Gets_that_begin_together_ask_the_same_nodes_and_return_their_own_values()
    {
        Assert.Single(AskAll().Distinct());
        AnswerAll();
        Assert.Equal(Gets, _output.Results.Count);
        Assert.All(_output.Results, ended =>
        {
            var (slot, result) = ended;
            Assert.Equal((Outcome.Ok, 1, false), (result.Outcome, result.Rounds, result.Degraded));
            Assert.Equal(ValueOf(slot), result.Value.ToArray());
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reads_are_degraded_only_where_a_node_with_data_is_away_or_recovers(bool recovers)
    {
        const int Missing = 2;
        if (recovers)
        {
            _client.Engine.Health.Recovers(Missing, _now);
        }
        else
        {
            _client.LinkDown(new NodeId(Missing), _output);
        }

        Assert.Single(AskAll().Distinct());
        AnswerAll();
        Assert.Equal(Gets, _output.Results.Count);
        Assert.All(_output.Results, ended => Assert.Equal(
            Enumerable.Range(0, 3).Any(index => NodeOf(index, ended.Slot) == Missing),
            ended.Result.Degraded));
    }

    [Fact]
    public void Where_values_are_large_each_asks_nodes_of_its_own()
    {
        _valueBytes = 5_000;
        Ask(0);
        AnswerAll();
        Assert.InRange(AskAll().Distinct().Count(), 2, 5);
    }

    private static byte[] KeyOf(int slot) => [(byte)('a' + slot)];

    private static int NodeOf(int element, int slot) =>
        Code.NodeOf(element, EccCode.HashOf(KeyOf(slot)));

    private static string Joined(IEnumerable<int> nodes) => string.Join(' ', nodes.Order());

    // Each value has a length of its own, so that none can pass for another.
    private byte[] ValueOf(int slot) => FailureTableTests.MakeValue(_valueBytes + slot);

    private void BeginBatch() => _client.Tick(new CoreTime(++_now, 1_000_000), _output);

    /// <summary>Begins a get in every slot, all in one batch.</summary>
    private List<string> AskAll()
    {
        BeginBatch();
        return [.. Enumerable.Range(0, Gets).Select(Ask)];
    }

    /// <summary>Begins a get; returns the nodes that it asks.</summary>
    private string Ask(int slot)
    {
        _client.Submit(
            slot, new ClientOperation(KvKind.Get, KeyOf(slot), default, 0, _now + 1_000_000), _output);
        var nodes = Joined(_output.Sent!.Select(sent => sent.To.Id));
        _asked.AddRange(_output.Sent!);
        _output.Sent!.Clear();
        return nodes;
    }

    /// <summary>Every node answers as one that holds its elements.</summary>
    private void AnswerAll()
    {
        foreach (var (to, message, _) in _asked)
        {
            Assert.True(EccFetch.TryRead(message, out var fetch));
            var value = ValueOf(fetch.Key.Span[0] - 'a');
            var blob = new byte[EccElement.BlobBytes(3, value.Length)];
            Code.Encode(
                value, Checksum.Of(value), 3, Code.ElementIndex(to.Id, EccCode.HashOf(fetch.Key.Span)), blob);
            var buffer = new byte[EccFetchReply.MaxBytes(blob.Length)];
            var head = new EccReplyHead(fetch.OperationId, 0, true, default, Version);
            var length = EccFetchReply.Write(
                buffer, head, Version, value.Length, Checksum.Of(blob), blob);
            Assert.True(_client.Receive(new NodeId((byte)to.Id), buffer.AsMemory(0, length), _output));
        }

        _asked.Clear();
        Assert.Empty(_output.Sent!);
    }
}
