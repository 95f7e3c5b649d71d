using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Links;

/// <summary>Evidence of a link fault, taken from the proxy's counters.</summary>
internal abstract record LinkEvidence : FaultEvidence
{
    private const double Kilo = 1000;

    /// <summary>
    /// Formats the statistics for incoming and outgoing traffic. A direction is omitted if <c>clause</c> returns null
    /// for it.
    /// </summary>
    protected static string Directions<T>(string name, T towards, T from, Func<T, string?> clause) => string.Join(
        ", ", new[] { (Way: "towards", Said: clause(towards)), (Way: "from", Said: clause(from)) }
            .Where(each => each.Said is not null).Select(each => $"{each.Said} {each.Way} {name}"));

    protected static string Connections(long count) => Invariant($"{count} connection{(count == 1 ? "" : "s")}");

    protected static string Size(double bytes) =>
        bytes < Kilo ? Invariant($"{bytes:F0} B") : Invariant($"{bytes / Kilo:F1} kB");
}

internal sealed record LinksCut(string Name, TimeSpan Quiet, PairCounters Towards, PairCounters From) : LinkEvidence
{
    protected override FormattableString Words =>
        $"nothing passed for {Quiet.TotalMilliseconds:F0} ms; held back: {Directions(Name, Towards, From, Held)}";

    private static string? Held(PairCounters way) =>
        way.Held == 0 ? null : $"{Size(way.WaitingBytes)} on {Connections(way.Held)}";
}

internal sealed record LinksSlow(string Name, PairDelays Towards, PairDelays From, string Asked) : LinkEvidence
{
    /// <summary>Bytes per second on the busiest link, or null if there is no per-link limit.</summary>
    public double? LinkRate { get; init; }

    /// <summary>
    /// The node's incoming or outgoing bytes per second, whichever is higher. Null if there is no per-node limit.
    /// </summary>
    public double? NodeRate { get; init; }

    protected override FormattableString Words =>
        $"delay of {Directions(Name, Towards, From, Median)}{Rates}; requested: {Asked}";

    private string Rates => Carries("the busiest link", LinkRate) + Carries("the node's busier direction", NodeRate);

    private static string Carries(string what, double? rate) =>
        rate is { } bytes ? $"; {what} carries {Size(bytes)} per second" : "";

    private static string? Median(PairDelays way) => way.Pieces == 0 ? null : Invariant($"{way.MedianMillis:F1} ms");
}

internal sealed record LinksReset(string Name, long Count) : LinkEvidence
{
    protected override FormattableString Words => $"{Connections(Count)} of {Name} reset";
}

/// <param name="Links">The healed links, excluding any that are still blocked by another fault.</param>
/// <param name="Waited">The traffic that was queued in the proxy when the partition ended, or null for other
/// faults.</param>
/// <param name="Delays">The delays measured while the links were slow, or null for other faults.</param>
internal sealed record LinksHealed(LinkSet Links, TimeSpan Took, PairCounters? Waited, PairDelays? Delays)
    : LinkEvidence
{
    // A connection reset has no proxy rule to remove, so the fault counts as active until new connections carry
    // traffic.
    public override TimeSpan Lag => Waited is null && Delays is null ? TimeSpan.Zero : Took;

    public override string? Refutation => Delays?.WhyTooLate;

    protected override FormattableString Words => Links.All.Count == 0 ? $"fault removed; the links are still cut by other faults"
        : (FormattableString)$"bytes flow {Way} {Links.Name} again {Took.TotalMilliseconds:F0} ms after the links were healed; {Meanwhile}";

    private string Way => Links.From.Count == 0 ? "to" : Links.Towards.Count == 0 ? "from" : "to and from";

    private string Meanwhile => (Waited, Delays) switch
    {
        ({ } cut, _) => $"{Size(cut.WaitingBytes)} had been held back on {Connections(cut.Held)}",
        (_, { } slow) => Invariant($"the delay was {slow.MeanMillis:F1} ms on average, {slow.MaxMillis:F1} ms at most"),
        _ => "new connections were opened",
    };
}
