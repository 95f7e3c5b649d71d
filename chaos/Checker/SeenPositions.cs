using System.Runtime.InteropServices;

namespace Testbed.Checker;

/// <summary>
/// The configurations that a search has visited, each a set of linearized operations and the resulting state. Sets are
/// compared in full, not by hash. A set is stored as its highest index plus the few lower indexes that it lacks.
/// </summary>
internal sealed class SeenPositions
{
    // The missing indexes are packed into a string to get equality and hashing by content.
    private readonly HashSet<(int Highest, int State, string Open)> _positions = [];

    /// <summary>The approximate memory use, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Records a configuration. Returns false if it was already visited.</summary>
    public bool Add(int highest, int state, ReadOnlySpan<int> open)
    {
        var isNew = _positions.Add((highest, state, new string(MemoryMarshal.Cast<int, char>(open))));
        Bytes += isNew ? 72 + (4L * open.Length) : 0;
        return isNew;
    }
}
