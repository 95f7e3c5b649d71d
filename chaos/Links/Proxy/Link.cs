using System.Collections.Concurrent;
using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>The traffic counters of one link.</summary>
/// <param name="Link">The link's name, such as <c>n0>n1</c>.</param>
/// <param name="AcceptedStalled">The number of connections accepted while the link was stalled.</param>
/// <param name="Up">The traffic from the connecting party to the target.</param>
/// <param name="Down">The traffic from the target to the connecting party.</param>
internal sealed record LinkCounters(
    string Link, int Open, long Accepted, long AcceptedStalled, FlowCounters Up, FlowCounters Down);

/// <summary>The traffic counters of one direction of a link.</summary>
/// <param name="Bytes">The number of bytes forwarded so far.</param>
/// <param name="WaitingBytes">A lower bound on the number of bytes currently stalled.</param>
/// <param name="Held">The number of connections currently stalled.</param>
internal readonly record struct FlowCounters(long Bytes, long WaitingBytes, int Held);

/// <summary>Forwards and counts the connections of one link. It accepts connections even while stalled.</summary>
internal sealed class Link(LinkSpec spec, RuleBoard board)
{
    public const int MaxConnections = 256;

    private readonly int _upPair = board.PairOf(spec.From, spec.To);
    private readonly int _downPair = board.PairOf(spec.To, spec.From);
    private readonly FlowTotals _up = new();
    private readonly FlowTotals _down = new();
    private readonly ConcurrentDictionary<LinkConnection, bool> _connections = new();

    // Each link has its own limit, so a stalled link cannot starve others that share its address.
    private readonly SemaphoreSlim _slots = new(MaxConnections);
    private long _accepted;
    private long _acceptedStalled;

    public LinkSpec Spec => spec;

    public ICollection<LinkConnection> Connections => _connections.Keys;

    public bool IsStalled => board.Current.Of(_upPair).Stalls || board.Current.Of(_downPair).Stalls;

    /// <summary>Called when the target closes or refuses a connection, before the other side learns of it.</summary>
    public Action TargetClosed { get; set; } = () => { };

    public async Task CarryAsync(Socket client, CancellationToken stop)
    {
        await _slots.WaitAsync(stop);
        var connection = new LinkConnection(
            board, client, spec.Target, new Flow(_upPair, _up), new Flow(_downPair, _down), TargetClosed);
        Interlocked.Increment(ref _accepted);
        Interlocked.Add(ref _acceptedStalled, IsStalled ? 1 : 0);
        _connections[connection] = true;
        using var end = stop.Register(() => connection.Abort());
        try
        {
            await connection.RunAsync();
        }
        finally
        {
            connection.Abort();
            _connections.TryRemove(connection, out _);
            _slots.Release();
        }
    }

    public LinkCounters Counters()
    {
        var connections = Connections;
        return new LinkCounters(
            spec.Name, connections.Count, Volatile.Read(ref _accepted), Volatile.Read(ref _acceptedStalled),
            Sum(_up, [.. connections.Select(c => c.Up)]), Sum(_down, [.. connections.Select(c => c.Down)]));

        static FlowCounters Sum(FlowTotals totals, Flow[] flows) =>
            new(totals.Bytes, flows.Sum(flow => flow.WaitingBytes()), flows.Count(flow => flow.IsHeld));
    }
}
