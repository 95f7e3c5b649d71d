using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>What netem has done with packets, by the kernel's own count.</summary>
/// <param name="Reordered">Packets that overtook others.</param>
internal readonly partial record struct PacketCounts(long Passed, long Dropped, long Reordered)
{
    /// <summary>
    /// Reads what <c>tc -s qdisc show</c> says of the netem with a handle, such as <c>1:</c>; zeros where it
    /// does not name it.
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

    // Netem counts those that overtake others as requeued.
    [GeneratedRegex(@"(?<passed>\d+) pkts? \(dropped (?<dropped>\d+), overlimits \d+ requeues (?<reordered>\d+)\)")]
    private static partial Regex Counts();
}
