using static Testbed.Harness.Attached.Faults.BlackholeRoutes;

namespace Testbed.Harness.Docker.Attached;

/// <summary>Changes a container's routes from a helper in its network.</summary>
internal static class Blackholes
{
    /// <summary>Adds the routes. Returns the number of packets that had no route before.</summary>
    public static async Task<long> AddAsync(
        Toolbox toolbox, UserContainer container, long fault, IEnumerable<string> addresses) =>
        UnroutedIn(await toolbox.RunAsync(container, Commands("add", addresses, fault).Prepend(Counters)));

    /// <summary>Deletes the routes that a fault still has. Returns the number of packets that had no route.</summary>
    public static async Task<long> RemoveAsync(Toolbox toolbox, UserContainer container, long fault)
    {
        var tables = await toolbox.RunAsync(container, "ip -4 route", "ip -6 route");
        var commands = Commands("del", AddressesIn(tables, fault), fault).Append(Counters);
        return UnroutedIn(await toolbox.RunAsync(container, commands));
    }
}
