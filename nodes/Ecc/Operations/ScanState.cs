using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>The progress and partial result of a scan.</summary>
internal sealed class ScanState(int nodes)
{
    /// <summary>The unread entries of each node's reply for this page.</summary>
    internal readonly ReadOnlyMemory<byte>[] Rest = new ReadOnlyMemory<byte>[nodes];

    /// <summary>The current entry of each node's reply.</summary>
    internal readonly EccScanEntry[] Front = new EccScanEntry[nodes];

    /// <summary>Nodes with an entry in <see cref="Front"/>.</summary>
    internal uint HasFront;

    /// <summary>The nodes that have replied for this page.</summary>
    internal uint Replied;

    /// <summary>The nodes whose reply for this page was truncated.</summary>
    internal uint Truncated;

    /// <summary>First key of the page.</summary>
    internal ReadOnlyMemory<byte> Start;

    /// <summary>True if the page starts after <see cref="Start"/> rather than at it.</summary>
    internal bool AfterStart;

    /// <summary>True if there are no keys after the current page.</summary>
    internal bool AtEnd;

    /// <summary>The entries of this page in key order. An entry that still needs a get has no value.</summary>
    internal readonly List<KvEntry> Page = [];

    /// <summary>
    /// The state of each key in the page: 0 = get not started, 1 = get in progress, 2 = present, 3 = absent.
    /// </summary>
    internal readonly List<byte> PageStates = [];

    /// <summary>The number of keys that are still waiting for a get.</summary>
    internal int Unresolved;

    /// <summary>The index of the first entry in the page that may still have to be read with a separate get.</summary>
    internal int NextGet;

    /// <summary>The entries collected from earlier pages.</summary>
    internal List<KvEntry> Result = [];

    internal long ResultBytes;

    internal bool Degraded;

    internal void ClearPage()
    {
        Array.Clear(Rest);
        Array.Clear(Front);
        HasFront = Replied = Truncated = 0;
        Page.Clear();
        PageStates.Clear();
        Unresolved = NextGet = 0;
    }

    internal void Clear()
    {
        ClearPage();
        Start = default;
        AfterStart = AtEnd = Degraded = false;
        Result = [];
        ResultBytes = 0;
    }

    /// <summary>Discards a node's reply after the crash vector rule invalidated it.</summary>
    internal void Void(int node)
    {
        var bit = 1u << node;
        Replied &= ~bit;
        Truncated &= ~bit;
        Rest[node] = default;
    }
}
