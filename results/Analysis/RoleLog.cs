using Testbed.Operations;

namespace Testbed.Results;

/// <summary>Condenses the results of probes into a <see cref="RoleTimeline"/>. It is not thread-safe.</summary>
public sealed class RoleLog
{
    private readonly List<RoleSpan> _spans = [];

    /// <summary>For each node, the position of its newest span, and when its newest answer was asked for.</summary>
    private readonly Dictionary<string, (int Position, long AskedNs)> _newest = [];

    private RoleTimeline? _timeline;

    public RoleTimeline Timeline => _timeline ??= new RoleTimeline(_spans);

    /// <summary>Adds the result of a probe. Call this in the order in which the probes end.</summary>
    /// <param name="seen">The result, with the time at which the probe ended.</param>
    /// <param name="askedNs">The time at which the probe began.</param>
    public void Add(RoleSpan seen, long askedNs)
    {
        var isKnown = _newest.TryGetValue(seen.Node, out var newest);
        if (isKnown && askedNs < newest.AskedNs)
        {
            // The answer to a later probe has overtaken this one.
            return;
        }

        // A probe that has timed out overtakes nothing, since a slower one may still bring an answer.
        var answeredNs = seen.Role == NodeRole.Unknown ? newest.AskedNs : askedNs;
        _timeline = null;
        var open = isKnown ? _spans[newest.Position] : null;
        if (open is not null && open.Role == seen.Role && open.Term == seen.Term && open.Identity == seen.Identity)
        {
            _spans[newest.Position] = open with { LastNs = Math.Max(open.LastNs, askedNs) };
            _newest[seen.Node] = (newest.Position, answeredNs);
            return;
        }

        _newest[seen.Node] = (_spans.Count, answeredNs);
        _spans.Add(seen);
    }
}
