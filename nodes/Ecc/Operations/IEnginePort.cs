namespace Testbed.Ecc;

/// <summary>
/// The message output of the operation state machines. A client writes to its streams, and a node writes to its peers
/// and itself.
/// </summary>
internal interface IEnginePort
{
    /// <summary>Returns a buffer for one message. The caller must then call <see cref="End"/>.</summary>
    Span<byte> Begin(int node, int maxBytes);

    /// <summary>Completes the current message.</summary>
    void End(int writtenBytes);
}
