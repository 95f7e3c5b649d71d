using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>Sends the requests of each message round and sets the round's hedge and resend timers.</summary>
internal sealed class Rounds
{
    private const long FirstResendMicros = 250_000;

    /// <summary>Caps the exponential resend backoff at 4 s. An operation may be retried for up to a minute.</summary>
    private const int MaxDoublings = 4;

    private readonly IEnginePort _port;
    private readonly uint[] _incarnations;

    internal Rounds(EccCode code, in EngineOptions options, EngineCounters counters, IEnginePort port)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(options.Settings.MinHedgeMicros);
        (Code, Options, Counters, _port) = (code, options, counters, port);
        Needs = new Needs(code, options.Settings.Mutants);
        Health = new PeerHealth(code.Nodes, code.Quorum, options.Settings.MinHedgeMicros, Distances);
        _incarnations = new uint[code.Nodes];
    }

    internal EccCode Code { get; }

    internal EngineOptions Options { get; }

    internal Needs Needs { get; }

    internal PeerHealth Health { get; }

    internal EngineCounters Counters { get; }

    internal long NowMicros { get; set; }

    internal NodeDistances Distances => Options.Settings.Distances;

    private long ResendMicros => Distances.Fit(FirstResendMicros) + Options.Settings.MinHedgeMicros;

    internal bool IsPlanted(EccMutants bug) => (Options.Settings.Mutants & bug) != 0;

    /// <summary>Starts a message round, resetting the reply masks and timers.</summary>
    internal void BeginPhase(OperationSlot slot, OperationPhase phase)
    {
        slot.Phase = phase;
        slot.Rounds = (byte)Math.Min(255, slot.Rounds + 1);
        slot.Targets = slot.Answered = slot.GaveUp = slot.Full = 0;
        slot.SentAtMicros = NowMicros;
        slot.HedgeAtMicros = NowMicros + HedgeMicros(slot);
        slot.ResendAtMicros = NowMicros + ResendMicros;
        slot.Resends = 0;
    }

    /// <summary>Returns how long the operation waits in its current phase before it contacts more nodes.</summary>
    internal long HedgeMicros(OperationSlot slot) => slot.Phase switch
    {
        OperationPhase.PreWrite or OperationPhase.Finalize => Health.WriteHedgeMicros,
        OperationPhase.Scan => 4 * Health.WriteHedgeMicros,
        _ => Health.ReadHedgeMicros,
    };

    internal void ScheduleNextResend(OperationSlot slot) =>
        slot.ResendAtMicros = NowMicros + (ResendMicros << Math.Min(++slot.Resends, MaxDoublings));

    /// <summary>
    /// Returns a buffer for a request of the current round. The caller must then call <see cref="End"/>.
    /// </summary>
    internal Span<byte> Begin(OperationSlot slot, int node, int maxBytes)
    {
        slot.Targets |= 1u << node;
        slot.AnythingSent = true;
        if ((Health.Serving & (1u << node)) != 0)
        {
            slot.Owed[node] = byte.CreateSaturating(slot.Owed[node] + 1);
        }

        if (Health.AllowanceMicros(node) is > 0 and var allowance)
        {
            slot.HedgeAtMicros = Math.Max(slot.HedgeAtMicros, NowMicros + allowance + HedgeMicros(slot));
        }

        return _port.Begin(node, maxBytes);
    }

    /// <summary>Returns a buffer for a message that no operation waits for.</summary>
    internal Span<byte> BeginAside(int node, int maxBytes) => _port.Begin(node, maxBytes);

    internal void End(int writtenBytes)
    {
        Counters.MessagesSent++;
        Counters.BytesSent += writtenBytes;
        _port.End(writtenBytes);
    }

    /// <summary>
    /// Returns additional nodes to query in place of nodes that are still rebuilding, so that a read does not wait for
    /// them to recover.
    /// </summary>
    internal uint Instead(OperationSlot slot, uint votes, int first)
    {
        if ((slot.Answered & ~votes) == 0)
        {
            return 0;
        }

        var awaited = votes | (slot.Targets & ~slot.Answered & Health.Live);
        return Health.Choose(Code.Quorum, first, ~slot.Targets, 0, awaited) & ~awaited;
    }

    /// <summary>Returns the node's highest incarnation seen in any reply.</summary>
    internal uint IncarnationOf(int node) => _incarnations[node];

    /// <summary>Records an incarnation from a reply. Returns true if it is newer than the known one.</summary>
    internal bool HearOf(int node, uint incarnation)
    {
        if (incarnation <= _incarnations[node])
        {
            return false;
        }

        _incarnations[node] = incarnation;
        return true;
    }

    /// <summary>
    /// Builds the evidence for a Finalize request from the node's latest known incarnation. Only acks from that
    /// incarnation are valid.
    /// </summary>
    internal EccEvidence EvidenceOf(int node, bool isWriters) =>
        node < 0 ? new EccEvidence(EccEvidence.NoNode, 0, isWriters)
            : new EccEvidence(node, _incarnations[node], isWriters);
}
