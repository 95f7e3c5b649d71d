using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// The roles of a run's nodes over time. It alone decides who led when, and who took over. A node that does not answer
/// keeps its last claim, because silence is no denial. Immutable.
/// </summary>
public sealed class RoleTimeline
{
    /// <summary>A busy node may miss a few probes, so an answer counts for this long.</summary>
    private const long AnswerAgeNanos = 2_000_000_000;

    private readonly Dictionary<string, List<RoleSpan>> _byNode;

    public RoleTimeline(IEnumerable<RoleSpan> spans)
    {
        Spans = [.. spans.OrderBy(span => span.FirstNs)];
        _byNode = Spans.GroupBy(span => span.Node).ToDictionary(own => own.Key, own => own.ToList());
        Nodes = [.. _byNode.Keys.OrderBy(node => node.Length).ThenBy(node => node, StringComparer.Ordinal)];
        var firstAnswers = _byNode.Values
            .Select(own => own.Find(span => span.Role == NodeRole.Primary || span.IsDenial));
        UsualPrimaries = Math.Max(1, firstAnswers.Count(span => span?.Role == NodeRole.Primary));
    }

    /// <summary>The spans of all nodes, in the order of their starts.</summary>
    public IReadOnlyList<RoleSpan> Spans { get; }

    public IReadOnlyList<string> Nodes { get; }

    /// <summary>One, or the number of nodes that began as primaries, as those of shards do.</summary>
    public int UsualPrimaries { get; }

    /// <summary>True if any node was ever seen as the primary.</summary>
    public bool HasPrimary => Spans.Any(span => span.Role == NodeRole.Primary);

    /// <summary>The number of changes of the primary, or null without one. Probes may have missed some.</summary>
    public int? Changes => HasPrimary ? Math.Max(0, Promotions().Count() - UsualPrimaries) : null;

    /// <summary>Builds the timeline of a run without <c>roles.csv</c> from the rows of <c>nodes.csv</c>.</summary>
    public static RoleTimeline OfSamples(IEnumerable<NodeRow> samples)
    {
        var log = new RoleLog();
        foreach (var row in samples.OrderBy(row => row.TNs))
        {
            log.Add(new RoleSpan(row.Node, row.Seen.Role, row.TNs, row.TNs), row.TNs);
        }

        return log.Timeline;
    }

    public IReadOnlyList<RoleSpan> Of(string node) => _byNode.GetValueOrDefault(node) ?? [];

    /// <summary>Returns the result of the node's last probe until that time.</summary>
    public NodeRole RoleAt(string node, long nanos) => SpanAt(node, nanos)?.Role ?? NodeRole.Unknown;

    /// <summary>Returns the primary of each shard. Deposed nodes that still claim the role are left out.</summary>
    public IReadOnlyList<string> PrimariesAt(long nanos) =>
    [
        .. Holders(nanos).Select(span => span.Node)
            .Where(node => RoleAt(node, nanos) is not (NodeRole.Down or NodeRole.Starting)),
    ];

    /// <summary>Returns the primary that answered its last probe, or null. Of shards, the newest is chosen.</summary>
    public string? ServingPrimaryAt(long nanos) =>
        PrimariesAt(nanos).FirstOrDefault(node => RoleAt(node, nanos) == NodeRole.Primary);

    /// <summary>Returns true if a fault at that time hit a primary, even if a probe had just found it down.</summary>
    public bool WasPrimary(string node, long nanos) => Holders(nanos).Exists(span => span.Node == node);

    /// <summary>Returns the nodes that answer that they are primary. A server with two addresses counts once.</summary>
    public IReadOnlyList<string> ClaimantsAt(long nanos) =>
    [
        .. Nodes.Select(node => SpanAt(node, nanos)).OfType<RoleSpan>().Where(span => span.Role == NodeRole.Primary)
            .DistinctBy(span => span.Identity.Length > 0 ? span.Identity : span.Node).Select(span => span.Node),
    ];

    /// <summary>Returns true if the node's last answer was a claim to be primary. A missed probe is none.</summary>
    public bool Claims(string node) =>
        Of(node).LastOrDefault(span => span.Role != NodeRole.Unknown)?.Role == NodeRole.Primary;

    /// <summary>Returns true if the node was a primary, is now read-only, and has followed no other since.</summary>
    public bool IsDetached(string node) => Of(node) is [.., { Role: NodeRole.Fenced }] spans
        && spans.LastOrDefault(span => span.Role is NodeRole.Primary or NodeRole.Replica)?.Role == NodeRole.Primary;

    /// <summary>Returns the claimants if there are more than usual, and otherwise none.</summary>
    public IReadOnlyList<string> RivalsAt(long nanos)
    {
        var claimants = ClaimantsAt(nanos);
        return claimants.Count > UsualPrimaries ? claimants : [];
    }

    /// <summary>
    /// Returns the first sighting of a node that took over from a primary, or null if none was seen. Neither another
    /// shard's primary nor a deposed one that repeats its old claim is a successor.
    /// </summary>
    public RoleSpan? SuccessorOf(string primary, long fromNanos, long untilNanos = long.MaxValue)
    {
        var holders = Holders(fromNanos);
        var former = holders.Find(span => span.Node == primary);
        return Spans.FirstOrDefault(span => span.Role == NodeRole.Primary
            && span.FirstNs > fromNanos && span.FirstNs <= untilNanos && span.Node != primary
            && !holders.Exists(holder => holder.Node == span.Node)
            && (IsNewClaim(span) || span.Term > former?.Term));
    }

    /// <summary>Returns the nodes that might have taken over unseen, because they had not answered lately.</summary>
    public IEnumerable<string> UnheardAt(long nanos) => Nodes.Where(node => RoleAt(node, nanos) == NodeRole.Unknown
        && !Of(node).Any(span =>
            span.Role != NodeRole.Unknown && span.FirstNs <= nanos && span.LastNs >= nanos - AnswerAgeNanos));

    /// <summary>Returns the first time after the given one at which the node was seen as primary, or null.</summary>
    public long? ResumedAt(string node, long afterNanos)
    {
        var span = Of(node).FirstOrDefault(each => each.Role == NodeRole.Primary && each.LastNs > afterNanos);
        return span is null ? null : Math.Max(span.FirstNs, afterNanos);
    }

    /// <summary>Returns the first sighting of each primary, unless it succeeds itself.</summary>
    public IEnumerable<RoleSpan> Promotions()
    {
        string? latest = null;
        foreach (var span in Spans.Where(span => span.Role == NodeRole.Primary && IsNewClaim(span)))
        {
            if (span.Node != latest)
            {
                latest = span.Node;
                yield return span;
            }
        }
    }

    /// <summary>Returns the periods in which two nodes both said that they are primary, in order.</summary>
    /// <remarks>Whether that is a split brain depends on the store; see <see cref="SplitBrains"/>.</remarks>
    public IReadOnlyList<Rivalry> Rivalries()
    {
        if (UsualPrimaries > 1)
        {
            return [];
        }

        var claims = Nodes.ToDictionary(node => node, UnbrokenClaims);
        var pairs = Nodes.SelectMany((one, i) => Nodes.Skip(i + 1).Select(other => (One: one, Other: other)));
        return
        [
            .. pairs.SelectMany(pair => RivalriesOf(claims[pair.One], claims[pair.Other]))
                .OrderBy(rivalry => rivalry.Periods[0].From),
        ];
    }

    private RoleSpan? SpanAt(string node, long nanos) => Of(node).LastOrDefault(span => span.FirstNs <= nanos);

    private bool IsNewClaim(RoleSpan claim) =>
        Of(claim.Node).TakeWhile(span => !ReferenceEquals(span, claim)).LastOrDefault(span => !span.IsSilent)?.Role
            != NodeRole.Primary;

    /// <summary>Returns the last claims of the nodes that held the role, whether or not they could serve.</summary>
    private List<RoleSpan> Holders(long nanos)
    {
        List<(RoleSpan Claim, bool Answers, long SinceNs)> claimants = [];
        foreach (var node in Nodes)
        {
            // A node that restarts as a primary has not been promoted, so its claim keeps its age.
            var claims = Of(node).Where(span => span.FirstNs <= nanos).Reverse()
                .TakeWhile(span => !span.IsDenial).Where(span => span.Role == NodeRole.Primary).ToList();
            if (claims.Count > 0)
            {
                claimants.Add((claims[0], RoleAt(node, nanos) == NodeRole.Primary, claims[^1].FirstNs));
            }
        }

        var answering = claimants.Where(each => each.Answers)
            .OrderByDescending(each => each.Claim.Term).ThenByDescending(each => each.SinceNs);
        var absent = claimants.Where(each => !each.Answers).OrderByDescending(each => each.Claim.LastNs);
        return [.. answering.Concat(absent).Take(UsualPrimaries).Select(each => each.Claim)];
    }

    /// <summary>Returns the periods in which every probe found the node primary, whatever its term.</summary>
    private List<RoleSpan> UnbrokenClaims(string node)
    {
        List<RoleSpan> claims = [];
        RoleSpan? previous = null;
        foreach (var span in Of(node))
        {
            if (span.Role == NodeRole.Primary && previous?.Role == span.Role && previous.Identity == span.Identity)
            {
                claims[^1] = claims[^1] with { LastNs = span.LastNs };
            }
            else if (span.Role == NodeRole.Primary)
            {
                claims.Add(span);
            }

            previous = span;
        }

        return claims;
    }

    /// <summary>A missed probe interrupts a rivalry, but only another role ends it.</summary>
    private List<Rivalry> RivalriesOf(List<RoleSpan> ones, List<RoleSpan> others)
    {
        List<Rivalry> found = [];
        foreach (var one in ones)
        {
            foreach (var other in others)
            {
                var both = new Period(one.FirstNs, one.LastNs).Within(new Period(other.FirstNs, other.LastNs));
                var areIdentified = one.Identity.Length > 0 && other.Identity.Length > 0;
                if (both.Length <= 0 || (areIdentified && one.Identity == other.Identity))
                {
                    continue;
                }

                if (found is [.., var last] && !HasYielded(last, new Period(last.Periods[^1].Until, both.From)))
                {
                    found[^1] = last with { Periods = [.. last.Periods, both] };
                }
                else
                {
                    found.Add(new Rivalry([one.Node, other.Node], [both], areIdentified));
                }
            }
        }

        return found;
    }

    private bool HasYielded(Rivalry rivalry, Period gap) => rivalry.Nodes.SelectMany(Of).Any(span =>
        !span.IsSilent && span.Role != NodeRole.Primary && span.FirstNs >= gap.From && span.FirstNs <= gap.Until);
}

/// <summary>Two nodes that both said that they are the primary.</summary>
/// <param name="Periods">The periods in which both certainly did, in order. In between, one did not answer.</param>
/// <param name="AreIdentified">True if their identities show that they are two servers.</param>
public sealed record Rivalry(IReadOnlyList<string> Nodes, IReadOnlyList<Period> Periods, bool AreIdentified)
{
    public long LengthNs => Periods.Sum(period => period.Length);
}
