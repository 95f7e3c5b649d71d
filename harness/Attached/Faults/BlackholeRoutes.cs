using System.Globalization;
using System.Net;
using Testbed.Injectors;

namespace Testbed.Harness.Attached.Faults;

/// <summary>
/// The BusyBox commands that discard a container's packets to chosen addresses. Unlike a firewall or netem, routes need
/// no kernel module. They disappear with the container's network.
/// </summary>
internal static class BlackholeRoutes
{
    /// <summary>The command whose output <see cref="UnroutedIn"/> reads.</summary>
    public const string Counters = "cat /proc/net/snmp*";

    // Each fault's routes have their own metric, which distinguishes them from the user's and from other faults'.
    private const int FirstMetric = 740_000;

    /// <param name="verb">"add" or "del".</param>
    public static IEnumerable<string> Commands(string verb, IEnumerable<string> addresses, long fault) =>
        addresses.Select(address => $"ip route {verb} blackhole {IPAddress.Parse(address)} metric {FirstMetric + fault}");

    /// <summary>Returns the addresses for which the output of <c>ip route</c> has a route of this fault.</summary>
    public static IEnumerable<string> AddressesIn(string tables, long fault) => LinesOf(tables)
        .Where(words => words is ["blackhole", ..] && words.Contains($"{FirstMetric + fault}"))
        .Select(words => words[1]).Distinct();

    /// <summary>Returns the number of packets that had no route.</summary>
    public static long UnroutedIn(string counters)
    {
        // IPv4 has a line of names and one of values; IPv6 has a line for each counter.
        var lines = LinesOf(counters);
        var v4 = lines.FindAll(words => words is ["Ip:", ..]);
        var v6 = lines.Find(words => words is ["Ip6OutNoRoutes", _])?[1] ?? "0";
        return long.Parse(v4[1][Array.IndexOf(v4[0], "OutNoRoutes")], CultureInfo.InvariantCulture)
            + long.Parse(v6, CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the evidence of a partition that is over.</summary>
    public static FaultEvidence Removed(long dropped) => dropped > 0
        ? (FaultEvidence)FormattableString.Invariant($"routes removed; the kernel had discarded {dropped} packets")
        : new Refuted("no packet met the partition; the nodes were idle, or reach each other through other addresses; try a pause instead");

    private static List<string[]> LinesOf(string text) =>
        [.. text.Split('\n').Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))];
}
