using System.Net;

namespace Testbed.Links;

/// <summary>
/// Keeps the proxy's listeners for one target open only while the target is listening. The kernel completes a handshake
/// before the proxy sees it, so closing the listener is the only way to refuse a connection. Stores and clients depend
/// on the difference: a refusal proves that nothing was sent, but a reset does not.
/// </summary>
internal sealed class PortMirror(IPEndPoint target, ILookup<Listener, Link> listeners)
{
    /// <summary>The interval between probes of a closed port.</summary>
    public static readonly TimeSpan ClosedInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>The interval between probes of an open port, which is also probed when a connection ends.</summary>
    public static readonly TimeSpan OpenInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private volatile bool _isListening;

    public bool IsListening => _isListening;

    /// <summary>Probes the target, and opens or closes the listeners to match. Thread-safe.</summary>
    public void Refresh()
    {
        lock (_lock)
        {
            _isListening = PortProbe.IsListening(target) ?? _isListening;
            foreach (var links in listeners)
            {
                // During a real partition a connection attempt hangs instead of being refused, so keep stalled links
                // listening.
                links.Key.SetOpen(_isListening || AreStalled([.. links]));
            }
        }
    }

    /// <summary>
    /// Returns true if all links that share a listener are stalled. The fallback links for clients and other callers
    /// need not be stalled.
    /// </summary>
    private static bool AreStalled(Link[] links) => links.Any(link => link.IsStalled)
        && links.All(link => link.IsStalled || link.Spec.From is ProxyServer.Others or ProxyServer.Client);
}
