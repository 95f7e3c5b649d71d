using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Processes the incarnation numbers reported in messages. A peer's new incarnation is recorded and logged before
/// anything depends on it. A higher incarnation for this node means that the sender believes that this process has been
/// replaced.
/// </summary>
internal sealed class IncarnationTracker(int self, CrashVector known, IncarnationLog log, Renewal renewal)
{
    /// <summary>Processes a reported incarnation of a node.</summary>
    internal void Hear(int node, uint incarnation)
    {
        if (node == self)
        {
            renewal.HeardOf(incarnation);
        }
        else if (known.Hear(node, incarnation))
        {
            log.AppendKnown(node);
        }
    }

    /// <summary>
    /// Processes an incarnation reported to this node's operation engine. Only this node's incarnation matters here,
    /// because the engine tracks the others itself.
    /// </summary>
    internal void HearOfSelf(int node, uint incarnation)
    {
        if (node == self)
        {
            renewal.HeardOf(incarnation);
        }
    }

    /// <summary>Processes the whole crash vector in a reply header.</summary>
    internal void HearAll(in EccReplyHead head, int nodes)
    {
        for (var node = 0; node < Math.Min(head.KnownCount, nodes); node++)
        {
            Hear(node, head.KnownOf(node));
        }
    }
}
