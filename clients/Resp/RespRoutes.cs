using System.Collections.Concurrent;
using System.Net;
using Testbed.Client;

namespace Testbed.Clients.Resp;

/// <summary>Routes each operation to its key's primary, to a pinned node, or round-robin to the replicas.</summary>
internal sealed class RespRoutes
{
    private readonly Func<DnsEndPoint, Func<RespRole, bool>, RespNode> _connect;
    private readonly Func<RespRole, bool> _isUsable;
    private readonly ConcurrentDictionary<DnsEndPoint, Lazy<RespNode>> _known = new();
    private readonly Lazy<RespNode[]> _own;
    private readonly bool _isPinned;
    private readonly Lock _lock = new();

    // The possible primaries: all configured nodes, or only the one that the Sentinels report.
    private volatile RespNode[] _candidates = [];

    // The primary of each slot; null outside Redis Cluster.
    private volatile RespNode?[]? _owners;
    private RespNode?[]? _claims;
    private uint _turn;

    /// <param name="candidates">The possible primaries. Empty if the primary is set through
    /// <see cref="Follow"/>.</param>
    /// <param name="own">The pinned node, or all nodes if the client is not pinned.</param>
    public RespRoutes(
        DnsEndPoint[] candidates, DnsEndPoint[] own, bool isPinned,
        Func<DnsEndPoint, Func<RespRole, bool>, RespNode> connect, Func<RespRole, bool> isUsable)
    {
        (_isPinned, _connect, _isUsable) = (isPinned, connect, isUsable);
        _own = new(() => [.. own.Select(At)]);
        _candidates = [.. candidates.Select(At)];
    }

    /// <summary>True if the node that was given to <see cref="Follow"/> says that it is a replica.</summary>
    public bool FollowsReplica => _candidates is [{ Role.IsReplica: true }];

    /// <summary>Returns the node at an address, and connects to it on first use.</summary>
    public RespNode At(DnsEndPoint address) => _known.GetOrAdd(address, at => new(() => _connect(at, Heard))).Value;

    /// <summary>
    /// Switches to a new primary and disconnects from the old one, which might still acknowledge writes.
    /// </summary>
    public void Follow(DnsEndPoint primary)
    {
        (var former, _candidates) = (_candidates, [_connect(primary, _isUsable)]);
        Array.ForEach(former, node => node.Dispose());
    }

    /// <summary>Waits for the connections to the nodes that are known so far.</summary>
    /// <param name="includesReplicas">True to connect to all of the client's own nodes too.</param>
    public Task OpenAsync(bool includesReplicas)
    {
        var own = includesReplicas || _isPinned ? _own.Value : [];
        var nodes = _candidates.Concat(own).Concat(_known.Select(each => each.Value.Value));
        return Task.WhenAll(nodes.Select(node => node.OpenAsync()));
    }

    /// <summary>Queries the role of every node again.</summary>
    public void Doubt()
    {
        foreach (var node in _candidates.Concat(_known.Select(each => each.Value.Value)))
        {
            node.Doubt();
        }
    }

    /// <summary>Looks for a primary through new connections, unless one is connected.</summary>
    public void Redial()
    {
        if (!Array.Exists(_candidates, node => node.IsPrimary))
        {
            Array.ForEach(_candidates, node => node.Redial());
        }
    }

    /// <summary>Explains why <see cref="Choose"/> found no node.</summary>
    public string WhyNone()
    {
        if (Array.TrueForAll(_candidates, node => node.Role is { IsReplica: true }))
        {
            return "no primary, only replicas";
        }

        return _candidates.Select(node => node.Refusal).FirstOrDefault(why => why is not null) ?? "no connection";
    }

    /// <summary>Returns the node for an operation, or null if none is available.</summary>
    public RespNode? Choose(KvOperation operation)
    {
        if (_isPinned)
        {
            // If the client is pinned to a node that is down, fail every operation, even those that would be redirected
            // to another node.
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

    /// <summary>
    /// Returns true if the node can serve this read. In Redis Cluster, a node has only its own shard's keys, and a
    /// replica serves only replica reads.
    /// </summary>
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
            // Check in a fixed order, so that all clients choose the same node if several claim to be the primary.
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
                // Reuse both arrays. They are so large that allocating them would cause blocking garbage collections.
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
