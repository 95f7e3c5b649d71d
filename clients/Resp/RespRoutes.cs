using System.Collections.Concurrent;
using System.Net;
using Testbed.Client;

namespace Testbed.Clients.Resp;

/// <summary>Which node gets an operation: the primary of its key, a pinned node, or replicas in turn.</summary>
internal sealed class RespRoutes
{
    private readonly Func<DnsEndPoint, Func<RespRole, bool>, RespNode> _connect;
    private readonly Func<RespRole, bool> _isUsable;
    private readonly ConcurrentDictionary<DnsEndPoint, Lazy<RespNode>> _known = new();
    private readonly Lazy<RespNode[]> _own;
    private readonly bool _isPinned;
    private readonly Lock _lock = new();

    // Those of which one is the primary: all that were listed, or the one that Sentinels name.
    private volatile RespNode[] _candidates = [];

    // The primary of each slot; null outside Redis Cluster.
    private volatile RespNode?[]? _owners;
    private RespNode?[]? _claims;
    private uint _turn;

    /// <param name="candidates">Empty: <see cref="Follow"/> names the primary.</param>
    /// <param name="own">The pinned node alone, or all.</param>
    public RespRoutes(
        DnsEndPoint[] candidates, DnsEndPoint[] own, bool isPinned,
        Func<DnsEndPoint, Func<RespRole, bool>, RespNode> connect, Func<RespRole, bool> isUsable)
    {
        (_isPinned, _connect, _isUsable) = (isPinned, connect, isUsable);
        _own = new(() => [.. own.Select(At)]);
        _candidates = [.. candidates.Select(At)];
    }

    /// <summary>The node, to which there is a connection from now on.</summary>
    public RespNode At(DnsEndPoint address) => _known.GetOrAdd(address, at => new(() => _connect(at, Heard))).Value;

    /// <summary>Leaves the former primary at once: it may go on acknowledging writes.</summary>
    public void Follow(DnsEndPoint primary)
    {
        (var former, _candidates) = (_candidates, [_connect(primary, _isUsable)]);
        Array.ForEach(former, node => node.Dispose());
    }

    /// <summary>Has all nodes asked for their roles.</summary>
    public void Doubt()
    {
        foreach (var node in _candidates.Concat(_known.Select(each => each.Value.Value)))
        {
            node.Doubt();
        }
    }

    /// <summary>Null: no node can take it now.</summary>
    public RespNode? Choose(KvOperation operation)
    {
        if (_isPinned)
        {
            // A session fails with its node, also where that would only send it on.
            var own = _own.Value[0];
            return own.Role is not { } role ? null
                : (operation.IsRead ? Answers(role, operation) : role is { IsReplica: false, Slots: null }) ? own
                : Primary(operation);
        }

        if (operation is not { Kind: RequestKind.Get, ReadsReplica: true })
        {
            return Primary(operation);
        }

        var able = Array.FindAll(_own.Value, node => node.Role is { IsReplica: true } it && Answers(it, operation));
        return able.Length > 0 ? able[Interlocked.Increment(ref _turn) % able.Length]
            : Array.TrueForAll(_own.Value, node => node.WasTried) ? Primary(operation) : null;
    }

    /// <summary>In a cluster, a node has the keys of its shard only, and a replica answers only if told to.</summary>
    private static bool Answers(RespRole role, KvOperation read) =>
        role.Slots is not { } all || (HashSlots.Of(read.Key.Span) is var slot && Array.Exists(all, slots =>
            slots.First <= slot && slot <= slots.Last && (slots.IsOwn || (slots.IsReplicated && read.ReadsReplica))));

    private RespNode? Primary(KvOperation operation)
    {
        if (_owners?[HashSlots.Of(operation.Key.Span)] is { } owner)
        {
            return owner.IsPrimary ? owner : null;
        }

        foreach (var node in _candidates)
        {
            // Where several claim to be the primary, all clients choose the same.
            if (!node.WasTried || node.IsPrimary)
            {
                return node.WasTried ? node : null;
            }
        }

        return null;
    }

    private bool Heard(RespRole role)
    {
        if (role.Slots is not null)
        {
            lock (_lock)
            {
                // Both arrays are kept: they are large enough to make the collector stop all threads.
                Array.Clear(_claims ??= new RespNode?[HashSlots.Count]);
                var all = _known.SelectMany(each => each.Value.Value.Role is { } other
                    && other.Connection != role.Connection ? other.Slots ?? [] : []).Concat(role.Slots);
                foreach (var slots in all.OrderBy(slots => slots.Epoch))
                {
                    Array.Fill(_claims, At(slots.Primary), slots.First, slots.Last - slots.First + 1);
                }

                _claims.CopyTo(_owners ??= new RespNode?[HashSlots.Count], 0);
            }
        }

        return _isUsable(role);
    }
}
