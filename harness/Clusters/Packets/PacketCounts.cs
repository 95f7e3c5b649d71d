using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>The kernel's packet counters for a netem qdisc.</summary>
/// <param name="Reordered">The number of packets sent ahead of earlier ones.</param>
internal readonly partial record struct PacketCounts(long Passed, long Dropped, long Reordered)
{
    /// <summary>
    /// Parses the output of <c>tc -s qdisc show</c> for the netem qdisc with the given handle, such as <c>1:</c>.
    /// Returns zeros if it is not listed.
    /// </summary>
    public static PacketCounts Of(string statistics, string handle)
    {
        var place = statistics.IndexOf($"qdisc netem {handle} ", StringComparison.Ordinal);
        return place >= 0 && Counts().Match(statistics, place) is { Success: true } match
            ? new PacketCounts(Number("passed"), Number("dropped"), Number("reordered")) : default;

        long Number(string name) => long.Parse(match.Groups[name].ValueSpan, CultureInfo.InvariantCulture);
    }

    public override string ToString() => FormattableString.Invariant(
        $"of {Passed + Dropped} packets {Part(Dropped)} were lost, {Part(Reordered)} were reordered");

    private string Part(long some) =>
        some == 0 ? "0" : FormattableString.Invariant($"{some} ({100.0 * some / (Passed + Dropped):0.0} %)");

    // Netem reports reordered packets as requeues.
    [GeneratedRegex(@"(?<passed>\d+) pkts? \(dropped (?<dropped>\d+), overlimits \d+ requeues (?<reordered>\d+)\)")]
    private static partial Regex Counts();
}
