using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>Counts the bytes forwarded in one direction of a link, across all its connections.</summary>
internal sealed class FlowTotals
{
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public void Add(int bytes) => Interlocked.Add(ref _bytes, bytes);
}

internal sealed class Flow(int pair, FlowTotals totals)
{
    private volatile bool _isHeld;
    private volatile int _heldBytes;

    /// <summary>The index of the (source, sink) pair in the <c>RuleBoard</c>.</summary>
    public int Pair { get; } = pair;

    public FlowTotals Totals { get; } = totals;

    /// <summary>The socket to read from. Null until the connection is established.</summary>
    public Socket? Source { get; set; }

    /// <summary>The socket to write to. Null until the connection is established.</summary>
    public Socket? Sink { get; set; }

    /// <summary>True while a rule stalls this flow.</summary>
    public bool IsHeld => _isHeld;

    /// <summary>Marks the flow as stalled, with this many bytes read but not yet forwarded.</summary>
    public void Hold(int bytes)
    {
        _heldBytes = bytes;
        _isHeld = true;
    }

    public void Release()
    {
        _isHeld = false;
        _heldBytes = 0;
    }

    /// <summary>
    /// Returns the number of stalled bytes in the proxy and in the kernel's receive buffer. This is a lower bound,
    /// because the proxy cannot see the sender's buffers.
    /// </summary>
    public long WaitingBytes()
    {
        if (!_isHeld)
        {
            return 0;
        }

        try
        {
            return _heldBytes + (Source?.Available ?? 0);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return _heldBytes;
        }
    }
}
