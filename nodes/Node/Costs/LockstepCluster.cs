using System.Globalization;
using Testbed.Node.Cores;
using Testbed.Wire;

namespace Testbed.Node.Costs;

/// <summary>
/// Simulates a healthy cluster and one client on a single thread. Messages arrive immediately and in order, appends are
/// immediately durable, and time advances only on request. An operation therefore has exactly the same cost on every
/// machine, unaffected by timers.
/// </summary>
internal sealed class LockstepCluster : IClientOutput
{
    private const int TickMicros = 5_000;
    private const int MaxTicks = 20_000;
    private const long TimeoutMicros = 60_000_000;

    private readonly LockstepNode[] _nodes;
    private readonly IClientCore _client;
    private readonly LockstepMail _mail;
    private CoreTime _now = new(1_000_000, 1_700_000_000_000_000);
    private ClientResult? _result;

    /// <summary>Starts empty nodes and connects the client.</summary>
    public LockstepCluster(CoreDescription core, int nodes, IReadOnlyList<string> more)
    {
        _mail = new LockstepMail(client: nodes);
        var addresses = string.Join(',', Enumerable.Range(1, nodes)
            .Select(port => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}")));
        var options = Enumerable.Range(0, nodes).Select(id => new NodeOptions(
        [
            "--id", id.ToString(CultureInfo.InvariantCulture), "--strategy", core.Name, "--nodes", addresses,
            "--data", "none", .. more,
        ]) { Nonce = (ulong)id + 1 }).ToArray();
        _nodes = [.. options.Select(o => new LockstepNode(o, _mail))];
        _client = core.CreateClient(options[0]);
        foreach (var node in _nodes)
        {
            node.Start(_now);
        }

        for (var node = 0; node < nodes; node++)
        {
            _nodes[node].Connect(nodes, _now);
            _client.LinkUp(new NodeId((byte)node), this);
        }

        Deliver();
    }

    /// <summary>The accumulated costs. Assign a new tally to reset them.</summary>
    public CostTally Tally
    {
        get => _mail.Tally;
        set => _mail.Tally = value;
    }

    /// <summary>Advances the simulated clock one tick at a time.</summary>
    public void Advance(long micros)
    {
        for (var until = _now.MonotonicMicros + micros; _now.MonotonicMicros < until;)
        {
            _now = new CoreTime(_now.MonotonicMicros + TickMicros, _now.WallMicros + TickMicros);
            foreach (var node in _nodes)
            {
                node.Tick(_now);
            }

            _mail.Enter();
            _client.Tick(_now, this);
            _mail.Leave();
            Deliver();
        }
    }

    /// <summary>
    /// Runs one operation and delivers all resulting messages. Time advances only if the operation cannot complete
    /// otherwise.
    /// </summary>
    public ClientResult Run(KvKind kind, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value,
        ReadOnlyMemory<byte> expected = default)
    {
        _result = null;
        var operation = new ClientOperation(kind, key, value, 0, _now.MonotonicMicros + TimeoutMicros)
        {
            ExpectsValue = !expected.IsEmpty, Expected = expected,
        };
        _mail.Enter();
        _client.Submit(0, operation, this);
        _mail.Leave();
        Deliver();
        for (var tick = 0; _result is null; tick++)
        {
            if (tick == MaxTicks)
            {
                throw new InvalidOperationException($"a {kind} on a healthy cluster did not complete");
            }

            Advance(TickMicros);
        }

        Tally.Operations++;
        Tally.Rounds += _result.Value.Rounds;
        return _result.Value;
    }

    Span<byte> IClientOutput.Begin(NodeId to, int maxBytes) => _mail.Begin(_mail.Client, to.Index, maxBytes);

    void IClientOutput.End(int writtenBytes) => _mail.End(writtenBytes);

    void IClientOutput.Complete(int slot, in ClientResult result) => _result = result;

    private void Deliver()
    {
        while (_mail.TryTake(out var letter))
        {
            if (letter.To != _mail.Client)
            {
                _nodes[letter.To].Receive(letter, _now);
                continue;
            }

            _mail.Enter();
            _client.Tick(_now, this);
            var isRead = _client.Receive(new NodeId((byte)letter.From), letter.Message, this);
            _mail.Leave();
            _ = isRead ? true : throw new InvalidOperationException($"the client cannot parse a message from n{letter.From}");
        }
    }
}
