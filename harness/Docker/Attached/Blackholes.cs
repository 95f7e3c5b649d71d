using System.Globalization;
using System.Net;

namespace Testbed.Harness.Docker.Attached;

/// <summary>
/// Discards a container's packets to chosen addresses. Unlike a firewall or netem, routes need no kernel module. They
/// disappear when the container stops.
/// </summary>
internal static class Blackholes
{
    // Each fault's routes have their own metric, which distinguishes them from the user's and from other faults'.
    private const int FirstMetric = 740_000;
    private const string Counters = "cat /proc/net/snmp*";

    /// <summary>Adds the routes. Returns the number of packets that had no route before.</summary>
    public static async Task<long> AddAsync(
        Toolbox toolbox, UserContainer container, long fault, IEnumerable<string> addresses)
    {
        var commands = addresses.Select(address => Route("add", address, fault)).Prepend(Counters);
        return UnroutedIn(await toolbox.RunAsync(container, commands));
    }

    /// <summary>Deletes the routes that a fault still has. Returns the number of packets that had no route.</summary>
    public static async Task<long> RemoveAsync(Toolbox toolbox, UserContainer container, long fault)
    {
        var tables = await toolbox.RunAsync(container, "ip -4 route", "ip -6 route");
        var commands = LinesOf(tables).Where(words => words is ["blackhole", ..] && words.Contains($"{FirstMetric + fault}"))
            .Select(words => Route("del", words[1], fault)).Distinct().Append(Counters);
        return UnroutedIn(await toolbox.RunAsync(container, commands));
    }

    private static string Route(string verb, string address, long fault) =>
        $"ip route {verb} blackhole {IPAddress.Parse(address)} metric {FirstMetric + fault}";

    /// <summary>Reads the counters. IPv4 has a line of names and one of values; IPv6 has a line for each.</summary>
    private static long UnroutedIn(string counters)
    {
        var lines = LinesOf(counters);
        var v4 = lines.FindAll(words => words is ["Ip:", ..]);
        var v6 = lines.Find(words => words is ["Ip6OutNoRoutes", _])?[1] ?? "0";
        return long.Parse(v4[1][Array.IndexOf(v4[0], "OutNoRoutes")], CultureInfo.InvariantCulture)
            + long.Parse(v6, CultureInfo.InvariantCulture);
    }

    private static List<string[]> LinesOf(string text) =>
        [.. text.Split('\n').Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))];
}
