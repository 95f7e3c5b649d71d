using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>Gets and scans against answers made by hand, at (5,3): q = 3. No timer ever passes.</summary>
public sealed class ReadRuleTests
{
    private static readonly byte[] Key = "k"u8.ToArray();
    private static readonly EccCode Code = new(5, 3);
    private readonly NullOutput _output = new() { Sent = [] };
    private readonly EccClientCore _client = new(
        new EccClientOptions { Nodes = 5, DataElements = 3, Seed = 3, MaxInFlight = 8 });

    public ReadRuleTests()
    {
        _client.Tick(new CoreTime(1_000, 1_000_000), _output);
        for (byte i = 0; i < 5; i++)
        {
            _client.LinkUp(new NodeId(i), _output);
        }
    }

    private static EccVersion Version(int number) => EccVersion.Of(1_000 * (ulong)number, 7, 0, 0, 3);

    private static byte[] ValueOf(EccVersion version) =>
        FailureTableTests.MakeValue(300 + (int)(version.Hlc / 1_000));

    private void Submit(int slot, KvKind kind) =>
        _client.Submit(
            slot, new ClientOperation(kind, Key, default, kind == KvKind.Scan ? 10 : 0, 1_000_000), _output);

    private List<(int Node, EccFetch Fetch)> TakeFetches()
    {
        var fetches = _output.Sent!.Select(s =>
        {
            Assert.True(EccFetch.TryRead(s.Message, out var fetch));
            return (s.To.Id, fetch);
        }).ToList();
        _output.Sent!.Clear();
        return fetches;
    }

    private void Answer(
        int node, ulong operationId, EccVersion fin, EccVersion element = default, bool ready = true)
    {
        byte[] blob = [];
        if (!element.IsNone)
        {
            var value = ValueOf(element);
            blob = new byte[EccElement.BlobBytes(3, value.Length)];
            Code.Encode(value, Checksum.Of(value), 3, Code.ElementIndex(node, EccCode.HashOf(Key)), blob);
        }

        var buffer = new byte[1024];
        var length = EccFetchReply.Write(
            buffer, new EccReplyHead(operationId, 0, ready, default, fin), element,
            element.IsNone ? 0 : ValueOf(element).Length, Checksum.Of(blob), blob);
        Assert.True(_client.Receive(new NodeId((byte)node), buffer.AsMemory(0, length), _output));
    }

    [Fact]
    public void A_get_asks_another_node_at_once_for_one_that_is_recovering_and_later_gets_ask_others_first()
    {
        Submit(0, KvKind.Get);
        var asked = TakeFetches();
        Assert.Equal(3, asked.Count);
        var recovering = asked[1].Node;
        Answer(recovering, asked[1].Fetch.OperationId, EccVersion.None, ready: false);
        var more = Assert.Single(TakeFetches());
        Assert.DoesNotContain(more.Node, asked.Select(a => a.Node));
        foreach (var node in (int[])[asked[0].Node, asked[2].Node, more.Node])
        {
            Answer(node, more.Fetch.OperationId, Version(1), Version(1));
        }

        var (_, result) = Assert.Single(_output.Results);
        Assert.Equal((Outcome.Ok, 1), (result.Outcome, result.Rounds));

        Submit(1, KvKind.Get);
        Assert.DoesNotContain(recovering, TakeFetches().Select(a => a.Node));
        _client.Tick(new CoreTime(100_000, 1_100_000), _output);
        TakeFetches();
        Submit(2, KvKind.Get);
        Assert.Contains(recovering, TakeFetches().Select(a => a.Node));
    }

    [Fact]
    public void A_get_overwrites_an_earlier_value_only_if_that_was_borrowed()
    {
        var kept = Get(Version(1), borrows: false);
        var borrowed = Get(Version(3), borrows: true);
        Assert.Equal(ValueOf(Version(3)), borrowed.ToArray());

        var shorter = Get(Version(2), borrows: true);
        Get(Version(4), borrows: false);

        Assert.Equal(ValueOf(Version(1)), kept.ToArray());
        Assert.Equal(ValueOf(Version(2)), shorter.ToArray());
        Assert.True(shorter.Span.Overlaps(borrowed.Span));

        ReadOnlyMemory<byte> Get(EccVersion version, bool borrows)
        {
            var get = new ClientOperation(KvKind.Get, Key, default, 0, 1_000_000) { BorrowsValue = borrows };
            _client.Submit(0, get, _output);
            TakeFetches().ForEach(asked => Answer(asked.Node, asked.Fetch.OperationId, version, version));
            return _output.Results[^1].Result.Value;
        }
    }

    [Fact]
    public void A_scan_asks_another_node_at_once_for_one_that_is_recovering()
    {
        Submit(0, KvKind.Scan);
        var asked = _output.Sent!.ConvertAll(s => s.To.Id);
        Assert.True(EccScan.TryRead(_output.Sent[0].Message, out var scan));
        Assert.Equal(3, asked.Count);
        _output.Sent.Clear();
        AnswerScan(asked[0], scan.OperationId, ready: false);
        var more = Assert.Single(_output.Sent).To.Id;
        Assert.DoesNotContain(more, asked);
        AnswerScan(asked[1], scan.OperationId);
        AnswerScan(asked[2], scan.OperationId);
        Assert.Empty(_output.Results);
        AnswerScan(more, scan.OperationId);
        Assert.Equal(Outcome.Ok, Assert.Single(_output.Results).Result.Outcome);
    }

    private void AnswerScan(int node, ulong operationId, bool ready = true)
    {
        var buffer = new byte[256];
        var offset = EccScanReply.WriteHead(
            buffer, new EccReplyHead(operationId, 0, ready, default, EccVersion.None));
        EccScanReply.Seal(buffer, offset, 0, truncated: false);
        Assert.True(_client.Receive(new NodeId((byte)node), buffer.AsMemory(0, offset), _output));
    }

    /// <summary>
    /// A get that was overtaken three times, pinned what it reads, and saw version 4 as the newest of three
    /// votes; the Finalize it sent for that.
    /// </summary>
    private List<(int Node, EccFetch Fetch)> Pinned()
    {
        Submit(0, KvKind.Get);
        var asked = TakeFetches();
        asked.ForEach(a => Answer(a.Node, a.Fetch.OperationId, Version(1)));
        for (var i = 2; i <= 4; i++)
        {
            Assert.All(
                TakeFetches(), a => Assert.Equal((Version(i - 1), false), (a.Fetch.Version, a.Fetch.Pin)));
            Answer(0, asked[0].Fetch.OperationId, Version(i));
        }

        asked = TakeFetches();
        Assert.Equal(5, asked.Count);
        Assert.All(asked, a => Assert.Equal((EccVersion.None, true), (a.Fetch.Version, a.Fetch.Pin)));
        Answer(0, asked[0].Fetch.OperationId, Version(4), Version(4));
        Answer(1, asked[0].Fetch.OperationId, Version(3), Version(3));
        Answer(2, asked[0].Fetch.OperationId, Version(3), Version(3));
        asked = TakeFetches();
        Assert.All(asked, a => Assert.Equal((Version(4), true), (a.Fetch.Version, a.Fetch.Pin)));
        Assert.Equal([1, 2, 3, 4], asked.Select(a => a.Node));
        return asked;
    }

    [Fact]
    public void A_pinned_get_returns_what_it_pinned_however_often_it_is_overtaken_meanwhile()
    {
        var id = Pinned()[0].Fetch.OperationId;
        Answer(3, id, Version(5), Version(5));
        Answer(1, id, Version(6), Version(4));
        Answer(0, id, Version(7), Version(7));
        Assert.Empty(TakeFetches());
        Answer(2, id, Version(8), Version(4));
        var (_, result) = Assert.Single(_output.Results);
        Assert.Equal(Outcome.Ok, result.Outcome);
        Assert.Equal(ValueOf(Version(4)), result.Value.ToArray());
    }

    [Fact]
    public void A_pinned_get_goes_on_to_a_newer_version_once_all_have_answered_and_the_old_one_is_gone()
    {
        var id = Pinned()[0].Fetch.OperationId;
        for (var node = 1; node < 4; node++)
        {
            Answer(node, id, Version(5), Version(5));
            Assert.Empty(TakeFetches());
        }

        Answer(4, id, Version(5), Version(5));
        Assert.Equal(ValueOf(Version(5)), Assert.Single(_output.Results).Result.Value.ToArray());
    }
}
