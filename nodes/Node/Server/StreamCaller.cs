using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>Describes the caller of an incoming stream, independently of the transport.</summary>
/// <param name="Cluster">The caller's cluster name, or empty if it has none.</param>
/// <param name="Gone">Cancelled when the connection or the call has ended.</param>
/// <param name="Incoming">Tracks the partially received frame and can abort the stream.</param>
internal sealed record StreamCaller(string Cluster, CancellationToken Gone, IncomingFrame Incoming);
