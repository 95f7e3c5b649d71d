using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Sends a node's messages. Messages to other endpoints go through the host. Messages to the node itself go into a
/// queue that is drained at the end of each call, so the node can treat itself like any other peer.
/// </summary>
internal sealed class NodePort(NodeId self, DurabilityGate gate, bool ackBeforeDurable)
    : IEnginePort, IReplicaLog
{
    private readonly Queue<ReadOnlyMemory<byte>> _plain = new();
    private readonly Queue<(ReadOnlyMemory<byte> Message, long After)> _gated = new();
    private ICoreOutput? _output;
    private byte[]? _local;
    private bool _localGated;
    private long _appended;

    internal long BytesSent { get; private set; }

    internal long MessagesSent { get; private set; }
    internal long AppendedBytes { get; private set; }

    /// <summary>The sequence number of the last record that this process appended.</summary>
    internal LogSequence LastAppended => new(_appended);

    /// <summary>Allows the log to discard records up to the given sequence number.</summary>
    internal void Release(LogSequence upTo) => _output!.Release(upTo);

    internal void Use(ICoreOutput output) => _output = output;

    public Span<byte> Begin(int node, int maxBytes) =>
        Begin(Endpoint.Peer(new NodeId((byte)node)), maxBytes, false);

    /// <summary>
    /// Returns a buffer for a message. If <c>afterDurable</c> is true, the message is held until all records appended
    /// so far are durable.
    /// </summary>
    internal Span<byte> Begin(Endpoint to, int maxBytes, bool afterDurable)
    {
        afterDurable &= !ackBeforeDurable;
        if (to == Endpoint.Peer(self))
        {
            _local = new byte[maxBytes];
            _localGated = afterDurable;
            return _local;
        }

        return afterDurable ? _output!.BeginAfterDurable(to, maxBytes) : _output!.Begin(to, maxBytes);
    }

    public void End(int writtenBytes)
    {
        if (_local is null)
        {
            MessagesSent++;
            BytesSent += writtenBytes;
            _output!.End(writtenBytes);
            return;
        }

        var message = _local.AsMemory(0, writtenBytes);
        _local = null;
        if (_localGated && _appended > gate.Durable.Value)
        {
            _gated.Enqueue((message, _appended));
        }
        else
        {
            _plain.Enqueue(message);
        }
    }

    /// <summary>Dequeues the next loopback message that is not waiting for the log.</summary>
    internal bool TryTakeLocal(out ReadOnlyMemory<byte> message)
    {
        if (_plain.TryDequeue(out message))
        {
            return true;
        }

        if (_gated.TryPeek(out var first) && first.After <= gate.Durable.Value)
        {
            message = _gated.Dequeue().Message;
            return true;
        }

        return false;
    }

    public LogSequence Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        var sequence = _output!.Append(recordType, head, body);
        _appended = sequence.Value;
        AppendedBytes += head.Length + body.Length;
        return sequence;
    }

    internal void Report(IStatusSink sink)
    {
        sink.Counter("messages_sent", MessagesSent);
        sink.Counter("bytes_sent", BytesSent);
    }
}
