using Testbed.Wire;

namespace Testbed.Node.Costs;

/// <summary>A node of a <see cref="LockstepCluster"/>. It drives its core the same way as the real host.</summary>
internal sealed class LockstepNode(NodeOptions options, LockstepMail mail) : ICoreOutput
{
    private const int ClientConnection = 1;

    private readonly INodeCore _core = options.Core.Create(options);
    private long _appended;
    private long _durable;
    private bool _isDropped;

    public void Start(CoreTime now)
    {
        _core.Start(now, this);
        EndBatch();
    }

    /// <summary>Opens the links to all other nodes and to the client.</summary>
    public void Connect(int nodes, CoreTime now)
    {
        _core.Tick(now, this);
        for (var node = 0; node < nodes; node++)
        {
            if (node != options.Id.Index)
            {
                _core.LinkUp(Endpoint.Peer(new NodeId((byte)node)), this);
            }
        }

        _core.LinkUp(Endpoint.Client(ClientConnection), this);
        EndBatch();
    }

    public void Tick(CoreTime now)
    {
        mail.Enter();
        _core.Tick(now, this);
        EndBatch();
        mail.Leave();
    }

    /// <summary>Handles one message as a batch of its own.</summary>
    public void Receive(in Letter letter, CoreTime now)
    {
        var from = letter.From == mail.Client
            ? Endpoint.Client(ClientConnection) : Endpoint.Peer(new NodeId((byte)letter.From));
        mail.Enter();
        _core.Tick(now, this);
        var isRead = _core.Receive(from, letter.Message, this);
        EndBatch();
        mail.Leave();
        _ = isRead ? true : throw new InvalidOperationException($"{options.Id} cannot parse a message from {from}");
    }

    Span<byte> ICoreOutput.Begin(Endpoint to, int maxBytes)
    {
        // A Raft node without state asks every possible node, and the host drops messages to those that it lacks.
        _isDropped = to.Kind == EndpointKind.Peer && to.Id >= options.Nodes.Count;
        return _isDropped ? new byte[maxBytes]
            : mail.Begin(options.Id.Index, to.Kind == EndpointKind.Client ? mail.Client : to.Id, maxBytes);
    }

    // Appends are immediately durable, so no message has to wait.
    Span<byte> ICoreOutput.BeginAfterDurable(Endpoint to, int maxBytes) =>
        ((ICoreOutput)this).Begin(to, maxBytes);

    void ICoreOutput.End(int writtenBytes)
    {
        if (!_isDropped)
        {
            mail.End(writtenBytes);
        }
    }

    LogSequence ICoreOutput.Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        mail.Tally.LogRecords++;
        mail.Tally.LogBytes += head.Length + body.Length;
        return new LogSequence(++_appended);
    }

    void ICoreOutput.Release(LogSequence upTo)
    {
        // There is no log to truncate.
    }

    private void EndBatch()
    {
        _core.Flush(this);
        while (_durable < _appended)
        {
            _durable = _appended;
            _core.StorageDone(new LogSequence(_durable), this);
            _core.Flush(this);
        }
    }
}
