using System.Text;
using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Passes the addresses of added nodes from the replicated log to the host.</summary>
internal sealed class AddressPublisher(RaftOptions options, RaftProtocol raft)
{
    /// <summary>The address last reported to the host for each node.</summary>
    private readonly string?[] _told = new string?[Limits.Nodes];
    private MemberBook? _toldOf;
    private int _toldEdition;

    /// <summary>Reports the addresses that have changed since the last call.</summary>
    public void Tell(ICoreOutput output)
    {
        if (_toldOf == raft.Book && _toldEdition == raft.Book.Edition)
        {
            return;
        }

        (_toldOf, _toldEdition) = (raft.Book, raft.Book.Edition);
        for (var node = 0; node < Limits.Nodes; node++)
        {
            var id = new NodeId((byte)node);
            var address = raft.Book.Address(id).Span;
            var text = Encoding.ASCII.GetString(address);
            if (text.Length > 0 && id != options.Self && text != _told[node])
            {
                _told[node] = text;
                output.Peer(id, address);
            }
        }
    }
}
