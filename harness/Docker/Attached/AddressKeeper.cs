using System.Buffers.Binary;
using System.Net;

namespace Testbed.Harness.Docker.Attached;

/// <summary>
/// Starts a container at its former IPv4 addresses, since a proxy may have resolved its name only once. Docker hands
/// out the lowest free address, and a default network accepts no request for another. So placeholders occupy the lower
/// ones during the start.
/// </summary>
internal sealed class AddressKeeper(Engine engine, Toolbox toolbox)
{
    private const int MaxPlaceholders = 16;

    // Two starts at once could take each other's addresses.
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Returns the addresses that Docker chose for a running container, as words NETWORK=ADDRESS.</summary>
    public static string AddressesOf(UserContainer container) => string.Join(' ',
        from network in container.Details.NetworkSettings?.Networks?.Values ?? []
        where !string.IsNullOrEmpty(network.IPAddress) && string.IsNullOrEmpty(network.IPAMConfig?.IPv4Address)
        select $"{network.NetworkID}={network.IPAddress}");

    /// <param name="addresses">The result of <see cref="AddressesOf"/> from before the container ended.</param>
    public async Task StartAsync(string container, string addresses)
    {
        var api = engine.Client.Containers;
        List<string> placeholders = [];
        await _turn.WaitAsync();
        try
        {
            // A container at another address is better than one that stays down. The run warns of the change.
            await OccupyAsync(addresses, placeholders).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Engine.CallAsync(c => api.StartContainerAsync(container, new(), c));
        }
        finally
        {
            Task removing = Task.WhenAll(placeholders.Select(id => Removal.ContainerAsync(api, id)));
            await removing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _turn.Release();
        }
    }

    /// <summary>Returns the number of an IPv4 address, which may be followed by the length of its prefix.</summary>
    private static long NumberOf(string address) =>
        BinaryPrimitives.ReadUInt32BigEndian(IPAddress.Parse(address.Split('/')[0]).GetAddressBytes());

    private async Task OccupyAsync(string addresses, List<string> placeholders)
    {
        foreach (var word in addresses.Split(' '))
        {
            if (word.Split('=') is not [var network, var address])
            {
                continue;
            }

            var free = await FreeBelowAsync(network, NumberOf(address));
            for (var i = 0; free <= MaxPlaceholders && i < free; i++)
            {
                placeholders.Add(await toolbox.StartInAsync(network));
            }
        }
    }

    private async Task<long> FreeBelowAsync(string id, long address)
    {
        var network = await Engine.CallAsync(c => engine.Client.Networks.InspectNetworkAsync(id, c));
        var subnet = network.IPAM.Config.First(each => each.Subnet.Contains('.', StringComparison.Ordinal)).Subnet;

        // The subnet's first two addresses are its own and the gateway's.
        var first = NumberOf(subnet) + 2;
        return address - first - network.Containers.Values.Count(each => NumberOf(each.IPv4Address) < address);
    }
}
