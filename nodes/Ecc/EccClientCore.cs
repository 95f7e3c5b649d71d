using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// The client side of the ECC protocol. There is no leader, so the client coordinates each operation: it collects a
/// quorum of replies, hedges against slow nodes, reduces the code width when nodes are unavailable, and decides the
/// outcome. <c>EccNodeCore</c> describes the protocol.
/// </summary>
public sealed class EccClientCore : IClientCore
{
    /// <summary>The error message for a compare-and-set request.</summary>
    internal const string NoCompareAndSet =
        "ecc does not support compare-and-set: an erasure-coded write cannot determine the key's previous value or "
        + "whether it existed; use raft";

    private readonly OperationEngine _engine;
    private readonly Port _port = new();
    private readonly int _maxInFlight;

    /// <summary>Creates a client that is not connected to any node yet. Every client needs its own seed.</summary>
    public EccClientCore(EccClientOptions options)
    {
        _maxInFlight = options.MaxInFlight;
        var code = new EccCode(options.Nodes, options.DataElements, options.Kernel);
        _engine = new OperationEngine(code, options.Engine, _port, heard: null);
        _engine.Identify(ClientIdOf(new SplitMix64(options.Seed)), firstId: 0);
    }

    internal static uint ClientIdOf(SplitMix64 random) => (uint)(random.Next() >> 32);

    internal OperationEngine Engine => _engine;

    public long DueMicros => _engine.ActiveCount > 0 ? 0 : long.MaxValue;

    public void Tick(CoreTime now, IClientOutput output)
    {
        using var _ = _port.Use(output);
        _engine.Tick(now);
    }

    public void Submit(int slot, in ClientOperation operation, IClientOutput output)
    {
        using var _ = _port.Use(output);
        if (Refuse(slot, operation) is { } reason)
        {
            output.Complete(slot, new ClientResult { Outcome = Outcome.Failed, Reason = reason });
            return;
        }

        if (operation.Kind == KvKind.Scan && operation.ScanLimit <= 0)
        {
            output.Complete(slot, new ClientResult { Outcome = Outcome.Ok, Entries = [] });
            return;
        }

        _engine.Submit(slot, KindOf(operation.Kind), operation, _port);
    }

    private string? Refuse(int slot, in ClientOperation operation) =>
        operation.Kind >= KvKind.CompareAndSet ? NoCompareAndSet
        : slot < 0 || slot >= _maxInFlight || _engine.IsBusy(slot) ? "the operation slot is out of range or in use"
        : operation.Key.Length > Limits.KeyBytes ? "key too long"
        : operation.Key.IsEmpty && operation.Kind != KvKind.Scan ? "empty key"
        : operation.Kind == KvKind.Put && operation.Value.Length > Limits.ValueBytes ? "value too large"
        : null;

    internal static OperationKind KindOf(KvKind kind) => kind switch
    {
        KvKind.Get => OperationKind.Get,
        KvKind.Put => OperationKind.Put,
        KvKind.Delete => OperationKind.Delete,
        _ => OperationKind.Scan,
    };

    public bool Receive(NodeId from, ReadOnlyMemory<byte> message, IClientOutput output)
    {
        using var _ = _port.Use(output);
        return EngineReplies.TryDispatch(_engine, from.Index, message);
    }

    public void LinkUp(NodeId node, IClientOutput output)
    {
        using var _ = _port.Use(output);
        _engine.LinkUp(node.Index);
    }

    public void LinkDown(NodeId node, IClientOutput output)
    {
        using var _ = _port.Use(output);
        _engine.LinkDown(node.Index);
    }

    public void Report(IStatusSink sink)
    {
        _engine.Counters.Report(sink);
        sink.Counter("corrupt_elements", _engine.Counters.CorruptElements);
        sink.Gauge("in_flight", _engine.ActiveCount);
        sink.Gauge("read_hedge_us", _engine.Health.ReadHedgeMicros);
        sink.Gauge("write_hedge_us", _engine.Health.WriteHedgeMicros);
        sink.Gauge("live_nodes", System.Numerics.BitOperations.PopCount(_engine.Health.Live));
    }

    /// <summary>
    /// Forwards the engine's messages and results to the <c>IClientOutput</c> passed to the current call. Calls can
    /// nest, because <c>Complete</c> may call back into the client.
    /// </summary>
    private sealed class Port : IEnginePort, IOperationOwner
    {
        private IClientOutput? _output;

        internal Lease Use(IClientOutput output)
        {
            var previous = _output;
            _output = output;
            return new Lease(this, previous);
        }

        public Span<byte> Begin(int node, int maxBytes) => _output!.Begin(new NodeId((byte)node), maxBytes);

        public void End(int writtenBytes) => _output!.End(writtenBytes);

        public void Completed(OperationSlot slot, in ClientResult result) =>
            _output!.Complete(slot.Index, result);

        internal readonly ref struct Lease(Port port, IClientOutput? previous)
        {
            public void Dispose() => port._output = previous;
        }
    }
}
