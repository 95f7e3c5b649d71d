using System.Globalization;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Links;

/// <summary>The traffic counters for a set of directed links.</summary>
/// <param name="Bytes">The bytes forwarded so far.</param>
/// <param name="WaitingBytes">The bytes currently held back. This is a lower bound, because the proxy cannot see the
/// sender's buffers.</param>
/// <param name="Held">The number of connections on which data is currently held back.</param>
internal readonly record struct PairCounters(long Bytes, long WaitingBytes, long Held);

/// <summary>Delay statistics for the chunks of data forwarded over slow links.</summary>
/// <param name="Queued">The number of chunks that waited behind other chunks.</param>
/// <param name="Late">The number of chunks that the proxy held far longer than the requested delay.</param>
/// <param name="MedianMillis">The median delay of recent chunks on the busiest link.</param>
internal readonly record struct PairDelays(
    long Pieces, double MeanMillis, double MaxMillis, long Queued, long Late, double MedianMillis)
{
    /// <summary>
    /// True if there are enough samples to outweigh the first few chunks, which JIT compilation slows down.
    /// </summary>
    public bool AreEnough => Pieces >= 16;

    /// <summary>The reason why the delay was not the requested one, or null if the proxy kept it.</summary>
    public string? WhyTooLate => AreEnough && Late > Pieces / 2
        ? FormattableString.Invariant($"the link proxy exceeded the requested delay: {100 * Late / Pieces} % of its transfers took ")
            + "over 1.5 times as long; specify a longer delay, or reduce the load on this machine"
        : null;
}

/// <summary>
/// Parses the proxy's response to <c>counters</c> or <c>delays</c>. Each line has the form <c>WORD n0>n1 name value
/// ...</c>.
/// </summary>
internal sealed class ProxyCounters(IEnumerable<string> lines)
{
    private const double MicrosPerMilli = 1e3;

    private readonly ILookup<(LinkPair Pair, string Name), long> _values =
        lines.SelectMany(Values).ToLookup(value => (value.Pair, value.Name), value => value.Number);

    /// <summary>
    /// Sums the counters of the given directed links. Traffic from A to B consists of the upstream bytes on connections
    /// that A opened and the downstream bytes on connections that B opened.
    /// </summary>
    public PairCounters Sum(IReadOnlyList<LinkPair> pairs)
    {
        return new(Both("bytes"), Both("waiting"), Both("held"));

        long Both(string name) => Of(pairs, "up_" + name)
            .Concat(Of(pairs.Select(pair => new LinkPair(pair.Sink, pair.Source)), "down_" + name)).Sum();
    }

    public PairDelays Delays(IReadOnlyList<LinkPair> pairs)
    {
        var pieces = Of(pairs, "pieces").Sum();
        if (pieces == 0)
        {
            return default;
        }

        var busiest = pairs.MaxBy(pair => Of([pair], "pieces").Sum());
        return new PairDelays(
            pieces, Of(pairs, "total_us").Sum() / MicrosPerMilli / pieces, Of(pairs, "most_us").Max() / MicrosPerMilli,
            Of(pairs, "queued").Sum(), Of(pairs, "late").Sum(), Of([busiest], "median_us").Sum() / MicrosPerMilli);
    }

    /// <summary>Parses a counter value. Throws <see cref="NodeControlException"/> if it is not a number.</summary>
    public static long Number(string word) =>
        long.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : throw NotUnderstood(word);

    private IEnumerable<long> Of(IEnumerable<LinkPair> pairs, string name) =>
        pairs.SelectMany(pair => _values[(pair, name)]);

    private static IEnumerable<(LinkPair Pair, string Name, long Number)> Values(string line) =>
        line.Split(' ') is [_, var pair, .. var words] && pair.Split('>') is [var from, var to]
            ? words.Chunk(2).Select(value => (new LinkPair(from, to), value[0], Number(value[^1])))
            : throw NotUnderstood(line);

    private static NodeControlException NotUnderstood(string text) =>
        new("cannot parse the link proxy's response: " + text);
}
