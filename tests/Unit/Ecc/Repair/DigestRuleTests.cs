using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>When a node compares all its keys with a peer, which is played here.</summary>
public sealed class DigestRuleTests
{
    private const long Wall = 1_700_000_000_000_000;
    private const long Hour = 3_600_000_000;
    private const long Second = 1_000_000;
    private static readonly byte[] s_key = "k"u8.ToArray();
    private static readonly Endpoint s_peer = Endpoint.Peer(new NodeId(1));

    private readonly NullOutput _output = new() { Sent = [] };
    private readonly EccNodeCore _node = InitialMember.Of(
        new EccOptions { Self = new NodeId(0), Nodes = 5, DataElements = 3, Seed = 1 }, new KvStore());

    private long _now;

    [Theory]
    [InlineData(0, false)]
    [InlineData(-2 * Second, true)]
    public void After_its_clock_was_ahead_for_a_while_a_node_still_tells_a_fresh_difference_from_an_old_one(
        long writtenMicros, bool walksAll)
    {
        _node.Start(new CoreTime(_now, Wall + _now), _output);
        _node.LinkUp(s_peer, _output);
        Tick(Second);
        Answer(Asked()!.Value, isSame: true);
        Tick(Second, ahead: Hour);
        Tick(6 * Second);
        _ = Asked();
        EccDigest? digest = null;
        for (var i = 0; digest is null && i < 1_000; i++)
        {
            Tick(Second);
            digest = Asked();
        }

        Finalise(EccVersion.Of((ulong)(Wall + _now + writtenMicros), 9, 0, 0, 3));
        Answer(digest!.Value, isSame: false);
        Tick(Second / 100);
        Assert.Equal(walksAll, Asked() is not null);
    }

    private void Tick(long micros, long ahead = 0)
    {
        _now += micros;
        _node.Tick(new CoreTime(_now, Wall + _now + ahead), _output);
        _node.StorageDone(new LogSequence(_output.Records.Count), _output);
    }

    /// <summary>The digest that the node has sent last; null when it has sent none since.</summary>
    private EccDigest? Asked()
    {
        var sent = _output.Sent!.FindLast(each => each.Message[0] == EccTypes.Digest).Message;
        _output.Sent.Clear();
        if (sent is null)
        {
            return null;
        }

        Assert.True(EccDigest.TryRead(sent, out var digest));
        return digest;
    }

    private void Answer(in EccDigest digest, bool isSame)
    {
        var reply = new EccDigestReply(digest.ExchangeId, 0, isSame, default, default);
        var buffer = new byte[reply.MaxBytes];
        Assert.True(_node.Receive(s_peer, buffer.AsMemory(0, reply.Write(buffer)), _output));
    }

    private void Finalise(EccVersion version)
    {
        // Two buffers: a node may keep what it was sent.
        var (buffer, finalize) = (new byte[4096], new byte[256]);
        var blobBytes = EccElement.BlobBytes(version.Width, 30);
        var offset = EccPreWrite.Write(buffer, 5, s_key, EccVersion.None, version, 30, blobBytes);
        EccPreWrite.Seal(buffer, offset, Checksum.Of(buffer.AsSpan(offset, blobBytes)));
        Assert.True(_node.Receive(Endpoint.Client(1), buffer.AsMemory(0, offset + blobBytes), _output));
        var length = EccFetch.Write(finalize, 6, s_key, version, 0, false);
        Assert.True(_node.Receive(Endpoint.Client(1), finalize.AsMemory(0, length), _output));
        Assert.Equal(version, _node.Replica.FinOf(s_key));
    }
}
