using System.Globalization;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Links;

/// <summary>What has become of the bytes of some pairs.</summary>
/// <param name="Bytes">Handed on so far.</param>
/// <param name="WaitingBytes">Held back now; at least, the proxy does not see what waits at the sender.</param>
/// <param name="Held">Connections on which something is held back now.</param>
internal readonly record struct PairCounters(long Bytes, long WaitingBytes, long Held);

/// <summary>How long the pieces of bytes have taken that passed over some slow links.</summary>
/// <param name="Queued">Pieces that waited because the link was busy with others.</param>
/// <param name="Late">Pieces that the proxy kept far longer than their delay.</param>
/// <param name="MedianMillis">Of the latest pieces on the busiest link.</param>
internal readonly record struct PairDelays(
    long Pieces, double MeanMillis, double MaxMillis, long Queued, long Late, double MedianMillis)
{
    /// <summary>The first few pieces meet code that is not compiled yet.</summary>
    public bool AreEnough => Pieces >= 16;
}

/// <summary>The answer to <c>counters</c> or <c>delays</c>: lines of <c>WORD n0>n1 name value ...</c>.</summary>
internal sealed class ProxyCounters(IEnumerable<string> lines)
{
    private const double MicrosPerMilli = 1e3;

    private readonly ILookup<(LinkPair Pair, string Name), long> _values =
        lines.SelectMany(Values).ToLookup(value => (value.Pair, value.Name), value => value.Number);

    /// <summary>A pair's bytes go up the link that its source dialled, and down the one that its sink did.</summary>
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

    /// <summary>Throws <see cref="NodeControlException"/>.</summary>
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
