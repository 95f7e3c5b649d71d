using System.Numerics;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Tracks this node's incarnation and the hash slots in which it may vote. A node that kept its data is READY. An empty
/// node is STARTING, then RECOVERING, and becomes READY slot by slot.
/// </summary>
internal sealed class Readiness
{
    internal const int Slots = EccSlotScan.Slots;
    private readonly CrashVector _known;
    private readonly int _self;
    private readonly EccMutants _mutants;
    private readonly ulong[] _ready = new ulong[Slots / 64];
    private readonly ulong[] _requested = new ulong[Slots / 64];

    internal Readiness(CrashVector known, int self, EccMutants mutants) =>
        (_known, _self, _mutants) = (known, self, mutants);

    internal EccStanding Standing { get; private set; }

    /// <summary>
    /// The incarnation number, which increases whenever the node starts without its data. It is tentative while
    /// STARTING.
    /// </summary>
    internal uint Incarnation { get; private set; }

    /// <summary>A random number that identifies this process.</summary>
    internal ulong Nonce { get; private set; }

    /// <summary>The identity of this process under its current incarnation, ignoring any pending renewal.</summary>
    internal EccProcess Process => new(Incarnation, Nonce, Incarnation);

    internal int ReadySlots { get; private set; }

    internal bool IsStarting => Standing == EccStanding.Starting;

    internal bool IsReady => Standing == EccStanding.Ready;

    /// <summary>Returns true if this node may vote on a key with this hash.</summary>
    internal bool Votes(ulong hash) => IsSlotReady(EccSlotScan.SlotOf(hash))
        || ((_mutants & EccMutants.RecoveringNodeVotes) != 0 && !IsStarting);

    internal bool IsSlotReady(int slot) => IsReady || (_ready[slot >> 6] & (1UL << (slot & 63))) != 0;

    internal ReadOnlySpan<ulong> SlotBits => _ready;

    /// <summary>Marks the key's slot as requested by a client, so that it is recovered next.</summary>
    internal void Request(ulong hash)
    {
        var slot = EccSlotScan.SlotOf(hash);
        _requested[slot >> 6] |= 1UL << (slot & 63);
    }

    /// <summary>Returns true if a key in the slot has been requested since the node registered.</summary>
    internal bool IsRequested(int slot) => (_requested[slot >> 6] & (1UL << (slot & 63))) != 0;

    /// <summary>Enters the STARTING state, in which the node is empty and acknowledges nothing.</summary>
    internal void Begin(uint incarnation, ulong nonce)
    {
        Standing = EccStanding.Starting;
        Nonce = nonce;
        Array.Clear(_ready);
        ReadySlots = 0;
        Retry(incarnation);
    }

    /// <summary>Changes the tentative incarnation, because the previous one was already taken.</summary>
    internal void Retry(uint incarnation)
    {
        Invariant.Holds(IsStarting, "E6 a tentative incarnation may change only before registration completes");
        Incarnation = incarnation;
    }

    /// <summary>Enters the RECOVERING state once a quorum has recorded the incarnation.</summary>
    internal void Registered(uint incarnation, ulong nonce)
    {
        Incarnation = incarnation;
        Nonce = nonce;
        Invariant.Holds(_known[_self] <= incarnation, "E7 a node must not register below its highest known incarnation");
        _known.Learn(_self, new EccProcess(incarnation, nonce, incarnation));
        Standing = EccStanding.Recovering;
        Array.Clear(_ready);
        Array.Clear(_requested);
        ReadySlots = 0;
    }

    /// <summary>Switches to a higher incarnation that enough peers have recorded. The node keeps its data.</summary>
    internal void Renewed(uint incarnation)
    {
        Invariant.Holds(!IsStarting && incarnation > Incarnation, "E7 incarnation numbers must increase");
        Incarnation = incarnation;
        _known.Learn(_self, Process);
    }

    /// <summary>Marks a slot as recovered. The node becomes READY once all slots are recovered.</summary>
    internal void SlotRecovered(int slot)
    {
        Invariant.Holds(!IsStarting, "E6 a node must register before it recovers data");
        ReadySlots += IsSlotReady(slot) ? 0 : 1;
        _ready[slot >> 6] |= 1UL << (slot & 63);
        Standing = ReadySlots == Slots ? EccStanding.Ready : Standing;
    }

    /// <summary>Restores the set of recovered slots from the log, which also contains their data.</summary>
    internal void Restore(ReadOnlySpan<ulong> slots)
    {
        slots.CopyTo(_ready);
        ReadySlots = 0;
        foreach (var word in _ready)
        {
            ReadySlots += BitOperations.PopCount(word);
        }

        Standing = ReadySlots == Slots ? EccStanding.Ready : Standing;
    }

    /// <summary>Marks all slots as ready, because the cluster is new or the log is complete.</summary>
    internal void AllReady()
    {
        Array.Fill(_ready, ulong.MaxValue);
        ReadySlots = Slots;
        Standing = EccStanding.Ready;
    }

    /// <summary>Returns the header for a reply about a single key.</summary>
    internal EccReplyHead HeadOf(ulong operationId, ulong hash, EccVersion fin) =>
        Head(operationId, Votes(hash), fin);

    /// <summary>
    /// Returns the header for a scan reply. The reply counts towards a quorum only if all hash slots have been
    /// recovered.
    /// </summary>
    internal EccReplyHead HeadOfAll(ulong operationId) => Head(operationId, IsReady, EccVersion.None);

    /// <summary>Returns the header for a reply that must not count towards any quorum.</summary>
    internal EccReplyHead HeadOfNothing(ulong operationId) =>
        new(operationId, Incarnation, false, Shown, EccVersion.None);

    private EccReplyHead Head(ulong operationId, bool votes, EccVersion fin)
    {
        Invariant.Holds(!IsStarting, "E6 a node must register before it acknowledges requests");
        return new EccReplyHead(operationId, Incarnation, votes, Shown, fin);
    }

    private ReadOnlyMemory<byte> Shown =>
        (_mutants & EccMutants.ScanForgetsIncarnation) != 0 ? default : _known.Wire;
}
