using System.Buffers.Binary;
using Testbed.Ecc;
using Testbed.Erasure;
using Testbed.Store;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>One node that restarts empty, against messages made by hand; (5,3), so q = 3 and f = 2.</summary>
public abstract class EmptyNode
{
    private protected const ulong Nonce = 77;
    private protected static readonly byte[] Key = "k"u8.ToArray();
    private protected static readonly ulong Hash = EccCode.HashOf(Key);
    private protected static readonly EccCode Code = new(5, 3);
    private protected NullOutput Output { get; } = new() { Sent = [] };
    private protected uint[] Known { get; } = new uint[5];
    private protected ulong[] Nonces { get; } = new ulong[5];
    private protected EccNodeCore Core { get; private set; } = null!;
    private long _now;

    private protected static EccOptions Options(bool amnesia = false, bool isVolatile = true) => new()
    {
        Self = new NodeId(0),
        Nodes = 5,
        DataElements = 3,
        Seed = 1,
        Volatile = isVolatile,
        Nonce = Nonce,
        Amnesia = amnesia,
        RebuildPagesAtOnce = 1,
    };

    private protected void Boot(EccOptions options, IEnumerable<(byte Type, byte[] Payload)>? log = null)
    {
        var isInitial = log is null && options is { Volatile: false, Amnesia: false };
        Core = isInitial ? InitialMember.Of(options, new KvStore()) : new EccNodeCore(options, new KvStore());
        foreach (var (type, payload) in log ?? [])
        {
            Core.Recover(type, payload);
        }

        Core.Start(Time(), Output);
        for (byte peer = 1; peer < 5; peer++)
        {
            Core.LinkUp(Endpoint.Peer(new NodeId(peer)), Output);
        }
    }

    private protected CoreTime Time() => new(_now, 1_700_000_000_000_000 + _now);

    private protected void Tick(long micros)
    {
        _now += micros;
        Core.Tick(Time(), Output);
    }

    private protected static EccVersion V(ulong hlc, int width = 3, int gen = 0) =>
        EccVersion.Of(hlc, 9, gen, 0, width);

    /// <summary>Who the node last said it was to its peers.</summary>
    private protected EccProcess Asked() => Registers().Process;

    private protected EccRegister Registers()
    {
        var last = Output.Sent!.Last(s => s.Message[0] == EccTypes.Register);
        Assert.True(EccRegister.TryRead(last.Message, out var register));
        return register;
    }

    private protected void Answer(
        byte peer, EccStanding standing = EccStanding.Ready, bool fresh = false, bool accepts = true,
        bool founded = false)
    {
        var asked = Asked();
        if (accepts && asked.Incarnation >= Known[0])
        {
            (Known[0], Nonces[0]) = (asked.Incarnation, asked.Nonce);
        }

        var reply = new EccRegisterReply(
            asked, new EccProcess(Known[peer], Nonces[peer], Known[peer]), standing, fresh,
            Bytes(Known), Processes(Known, Nonces), founded ? Bytes([Nonce, 1, 2, 3, 4]) : default, default);
        var buffer = new byte[reply.MaxBytes];
        Receive(peer, buffer[..reply.Write(buffer)]);
    }

    private protected void Receive(byte peer, byte[] message) =>
        Assert.True(Core.Receive(Endpoint.Peer(new NodeId(peer)), message, Output));

    private protected static byte[] Bytes(uint[] values)
    {
        var bytes = new byte[4 * values.Length];
        for (var i = 0; i < values.Length; i++)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4 * i), values[i]);
        }

        return bytes;
    }

    private protected static byte[] Processes(uint[] incarnations, ulong[] nonces)
    {
        var bytes = new byte[EccProcess.Bytes * incarnations.Length];
        var writer = new WireWriter(bytes);
        for (var i = 0; i < incarnations.Length; i++)
        {
            new EccProcess(incarnations[i], nonces[i], incarnations[i]).Write(ref writer);
        }

        return bytes;
    }

    private protected static byte[] Bytes(ulong[] values)
    {
        var bytes = new byte[8 * values.Length];
        for (var i = 0; i < values.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8 * i), values[i]);
        }

        return bytes;
    }

    /// <summary>A pre-write of a client; what comes back, if anything does.</summary>
    private protected byte[]? PreWrite(EccVersion version)
    {
        Output.Sent!.Clear();
        var buffer = new byte[4096];
        var blobBytes = EccElement.BlobBytes(version.Width, 30);
        var offset = EccPreWrite.Write(buffer, 5, Key, EccVersion.None, version, 30, blobBytes);
        EccPreWrite.Seal(buffer, offset, Checksum.Of(buffer.AsSpan(offset, blobBytes)));
        Assert.True(Core.Receive(Endpoint.Client(1), buffer.AsMemory(0, offset + blobBytes), Output));
        var sent = Output.Sent.Where(s => s.To == Endpoint.Client(1)).ToList();
        return sent.Count == 0 ? null : Assert.Single(sent).Message;
    }

    private protected EccPreWriteAck Ack(EccVersion version)
    {
        Assert.True(EccPreWriteAck.TryRead(PreWrite(version)!, out var ack));
        return ack;
    }

    private protected void Register(byte first = 1)
    {
        // It asks whether q are there, and then to be remembered; a second round hurts nobody who founds.
        for (var i = 0; i < 6; i++)
        {
            Answer((byte)(first + (i % 3)));
        }

        Assert.Equal(EccStanding.Recovering, Core.Readiness.Standing);
    }

    private protected (EccSlotScan Scan, List<byte> Peers) Scanned()
    {
        var scans = Output.Sent!.Where(s => s.Message[0] == EccTypes.SlotScan).ToList();
        Assert.True(EccSlotScan.TryRead(scans[^1].Message, out var scan));
        var peers = scans.Where(s => EccSlotScan.TryRead(s.Message, out var each) && each == scan)
            .Select(s => (byte)s.To.Id).ToList();
        return (scan, peers);
    }

    private protected void Show(
        byte peer, EccSlotScan scan, bool ready = true, uint? incarnation = null, uint? next = null,
        params (EccVersion Version, bool IsFin, bool Holds)[] entries)
    {
        var list = new byte[1024];
        var bytes = 0;
        foreach (var (version, isFin, holds) in entries)
        {
            bytes += EccSlotEntry.Write(list.AsSpan(bytes), Key, version, 30, isFin, holds);
        }

        var head = new EccReplyHead(
            scan.ExchangeId, incarnation ?? Known[peer], ready, Bytes(Known), EccVersion.None);
        var reply = new EccSlotScanReply(head, next ?? scan.End, list.AsMemory(0, bytes));
        var buffer = new byte[reply.MaxBytes];
        Receive(peer, buffer[..reply.Write(buffer)]);
    }

    /// <summary>Answers every pull under way with elements of one value, which one peer may corrupt.</summary>
    private protected void GiveElements(EccVersion fin = default, int? corrupts = null)
    {
        var value = FailureTableTests.MakeValue(30);
        var pulls = Output.Sent!.Where(s => s.Message[0] == EccTypes.Pull).ToList();
        Output.Sent!.RemoveAll(pulls.Contains);
        foreach (var (to, message, _) in pulls)
        {
            Assert.True(EccPull.TryRead(message, out var pull));
            var entries = new byte[2048];
            var bytes = 0;
            var rest = pull.Wanted;
            while (EccFinList.TryRead(ref rest, out _, out var version))
            {
                var blob = new byte[EccElement.BlobBytes(version.Width, 30)];
                Code.Encode(value, Checksum.Of(value), version.Width, Code.ElementIndex(to.Id, Hash), blob);
                var element = fin > version ? default : new EccElement(version, 30, Checksum.Of(blob), blob);
                if (to.Id == corrupts)
                {
                    blob[EccElement.PrefixBytes] ^= 1;
                }

                bytes += EccPullEntry.Write(entries.AsSpan(bytes), fin, element, element.Blob.Span);
            }

            var head = new EccReplyHead(pull.ExchangeId, Known[to.Id], true, Bytes(Known), EccVersion.None);
            var buffer = new byte[4096];
            Receive((byte)to.Id, buffer[..EccPullReply.Write(buffer, head, entries.AsSpan(0, bytes))]);
        }
    }
}
