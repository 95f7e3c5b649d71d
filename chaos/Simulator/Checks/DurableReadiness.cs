using Testbed.Ecc;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Tracks the hash slots for which a node would take part in quorums if it restarted from the durable state on its
/// disk.
/// </summary>
internal sealed class DurableReadiness
{
    private const int Words = Readiness.Slots / 64;
    private readonly ulong[] _slots = new ulong[Words];
    private bool _isWhole = true;

    /// <summary>
    /// Records that the disk was wiped, so the node cannot take part in quorums until it has rebuilt its hash slots.
    /// </summary>
    public void Wiped()
    {
        _isWhole = false;
        Array.Clear(_slots);
    }

    /// <summary>
    /// Applies a log record that holds node metadata. Returns false if the record holds key data instead.
    /// </summary>
    public bool Takes(byte type, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case ReplicaRecords.Identity:
                // Layout: process count, state, rejoin count, incarnation, nonce, then one bit per slot.
                _isWhole = payload[8] == (byte)EccStanding.Ready;
                for (var word = 0; word < Words; word++)
                {
                    _slots[word] = BitConverter.ToUInt64(payload[(22 + (8 * word))..]);
                }

                return true;
            case ReplicaRecords.SlotReady:
                _slots[payload[0] >> 6] |= 1UL << (payload[0] & 63);
                return true;
            case ReplicaRecords.Life or ReplicaRecords.Known or ReplicaRecords.Fence:
                return true;
            default:
                return false;
        }
    }

    /// <summary>Returns true if the node would take part in quorums for a key with the given hash.</summary>
    public bool Votes(ulong hash)
    {
        var slot = EccSlotScan.SlotOf(hash);
        return _isWhole || (_slots[slot >> 6] & (1UL << (slot & 63))) != 0;
    }
}
