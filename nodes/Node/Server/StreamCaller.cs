using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>Who has opened a stream to this node, whatever it comes over.</summary>
/// <param name="Cluster">Name of its cluster; empty: none.</param>
/// <param name="Gone">Cancelled when the connection or the call has ended.</param>
/// <param name="Incoming">Its unfinished frame, and the way to abort it.</param>
internal sealed record StreamCaller(string Cluster, CancellationToken Gone, IncomingFrame Incoming);
