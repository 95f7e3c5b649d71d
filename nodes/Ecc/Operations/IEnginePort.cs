namespace Testbed.Ecc;

/// <summary>
/// Sends messages for the operation state machines. In a client, messages go to the node connections. In a node, they
/// go to its peers or to the node itself.
/// </summary>
internal interface IEnginePort
{
    /// <summary>Returns a buffer for one message. The caller must then call <see cref="End"/>.</summary>
    Span<byte> Begin(int node, int maxBytes);

    /// <summary>Completes the current message.</summary>
    void End(int writtenBytes);
}
