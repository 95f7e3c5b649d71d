using Testbed.Wire;

namespace Testbed.Ecc;

internal enum RenewalStep
{
    /// <summary>More replies are needed.</summary>
    Wait,

    /// <summary>The node must ask its peers to record a higher incarnation.</summary>
    Ask,

    /// <summary>The node has switched to the higher incarnation.</summary>
    Renewed,
}

/// <summary>
/// Moves a running node to a higher incarnation when a peer has recorded a newer one than the node's own. Under the
/// crash vector rule, anyone who learns of that newer incarnation ignores this node's replies. There are two possible
/// causes: another process really replaced this one, or an earlier process was killed while registering. A real
/// replacement is recorded on q nodes. So if q - 1 peers know of no newer process, this node takes an incarnation above
/// all known ones and keeps its data.
/// </summary>
/// <remarks>The node first queries its peers under its current incarnation. This has no side effects, so a replaced
/// process cannot invalidate its successor. This node and q - 1 peers form a quorum, so any process that registers
/// later learns of the new incarnation.</remarks>
internal sealed class Renewal(EccCode code, int self, Readiness readiness, CrashVector known)
{
    private const long AnswerLastsMicros = 1_000_000;
    private readonly Answer[] _answers = new Answer[code.Nodes];
    private uint _later;
    private uint _wanted;

    private struct Answer
    {
        internal long AtMicros;
        internal bool Heard;
        internal uint Incarnation;

        /// <summary>True if the peer is registered and knows of no successor to this process.</summary>
        internal bool IsForUs;

        /// <summary>
        /// The incarnation that the peer has recorded for this process, or 0 if it has none or knows a higher one.
        /// </summary>
        internal uint Remembered;
    }

    /// <summary>True if a newer incarnation of this node has been reported and renewal is in progress.</summary>
    internal bool IsAsking => _later > readiness.Incarnation && !readiness.IsStarting;

    internal EccRegister Message => new(
        readiness.Process with { Incarnation = Math.Max(_wanted, readiness.Incarnation) }, HasMemory: true);

    /// <summary>The current monotonic time, in microseconds.</summary>
    internal long Now { get; set; }

    /// <summary>
    /// The number of times this node has increased its incarnation because a peer had recorded a newer one.
    /// </summary>
    internal long Renewals { get; private set; }

    /// <summary>
    /// True if renewal cannot succeed, because more than f peers are empty, are superseded or know of a successor to
    /// this process. Recovering peers then treat this node as empty.
    /// </summary>
    internal bool IsRefused
    {
        get
        {
            var against = 0;
            for (var node = 0; node < code.Nodes; node++)
            {
                against += IsFresh(node) && !IsFor(node) ? 1 : 0;
            }

            return IsAsking && against > code.Tolerated;
        }
    }

    private bool IsFresh(int node) =>
        _answers[node].Heard && Now - _answers[node].AtMicros < AnswerLastsMicros;

    private bool IsFor(int node) => _answers[node].IsForUs && !known.IsVoid(node, _answers[node].Incarnation);

    internal void Clear()
    {
        (_later, _wanted) = (0, 0);
        Array.Clear(_answers);
    }

    /// <summary>Records a reported incarnation of this node.</summary>
    internal void HeardOf(uint incarnation)
    {
        if (incarnation <= readiness.Incarnation || incarnation + 1 >= EccRegister.MaxIncarnations)
        {
            return;
        }

        if (incarnation > Math.Max(_later, _wanted))
        {
            // Another process may be replacing this node right now, so query all peers again.
            Clear();
        }

        _later = Math.Max(_later, incarnation);
    }

    /// <summary>
    /// Processes a peer's view of this node and returns the next step. The caller must first merge the peer's entries
    /// for the other nodes.
    /// </summary>
    internal RenewalStep Take(int node, in EccRegisterReply reply)
    {
        var last = reply.ProcessOf(self);
        _answers[node] = new Answer
        {
            AtMicros = Now,
            Heard = true,
            Incarnation = reply.Own.Incarnation,
            IsForUs = reply.Standing != EccStanding.Starting && !last.CameAfter(readiness.Process),
            Remembered = last.Is(reply.KnownOf(self), readiness.Nonce) ? last.Incarnation : 0,
        };
        var (forUs, remember) = (0, 0);
        for (var other = 0; other < code.Nodes; other++)
        {
            var counts = IsFresh(other) && IsFor(other);
            forUs += counts ? 1 : 0;
            remember += counts && _answers[other].Remembered == _wanted ? 1 : 0;
        }

        if (_wanted > readiness.Incarnation && remember >= code.Quorum - 1)
        {
            readiness.Renewed(_wanted);
            Renewals++;
            return RenewalStep.Renewed;
        }

        if (forUs < code.Quorum - 1 || _wanted >= _later)
        {
            return RenewalStep.Wait;
        }

        _wanted = _later + 1;
        return RenewalStep.Ask;
    }
}
