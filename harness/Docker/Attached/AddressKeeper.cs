using Docker.DotNet.Models;

namespace Testbed.Harness.Docker.Attached;

/// <summary>The engine's calls that <see cref="AddressKeeper"/> needs. Tests supply a model of the allocator.</summary>
internal interface IAddressEngine
{
    Task<NetworkResponse> InspectAsync(string network);

    /// <summary>Starts an idle container in a network, and returns its id.</summary>
    Task<string> StartPlaceholderAsync(string network);

    Task StartAsync(string container);

    Task RemoveAsync(string placeholder);
}

/// <summary>
/// Starts a container at its former IPv4 addresses, since a proxy may have resolved its name only once. Docker hands
/// out the lowest free address, and a default network accepts no request for another. So placeholders occupy the lower
/// ones during the start.
/// </summary>
internal sealed class AddressKeeper(IAddressEngine engine)
{
    /// <summary>The limit for each network. Every placeholder prolongs the time for which the node is down.</summary>
    public const int MaxPlaceholders = 16;

    // Two starts at once could take each other's addresses.
    private readonly SemaphoreSlim _turn = new(1);

    public AddressKeeper(Engine engine, Toolbox toolbox)
        : this(new DockerCalls(engine, toolbox))
    {
    }

    /// <summary>Returns the addresses that Docker chose for a running container, as words NETWORK=ADDRESS.</summary>
    public static string AddressesOf(UserContainer container) => string.Join(' ',
        from network in container.Details.NetworkSettings?.Networks?.Values ?? []
        where !string.IsNullOrEmpty(network.IPAddress) && string.IsNullOrEmpty(network.IPAMConfig?.IPv4Address)
        select $"{network.NetworkID}={network.IPAddress}");

    /// <param name="addresses">The result of <see cref="AddressesOf"/> from before the container ended.</param>
    public async Task StartAsync(string container, string addresses)
    {
        await _turn.WaitAsync();
        try
        {
            if (!await TryAtAddressesAsync(container, addresses))
            {
                await engine.StartAsync(container);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns false if the container did not start, and the placeholders may be the cause.</summary>
    private async Task<bool> TryAtAddressesAsync(string container, string addresses)
    {
        List<string> placeholders = [];
        try
        {
            foreach (var word in addresses.Split(' '))
            {
                if (word.Split('=') is [var network, var address])
                {
                    // A container at another address is better than one that stays down. The run warns of the change.
                    await OccupyAsync(network, address, placeholders)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }

            await engine.StartAsync(container);
            return true;
        }
        catch (EngineException) when (placeholders.Count > 0)
        {
            return false;
        }
        finally
        {
            await Task.WhenAll(placeholders.Select(engine.RemoveAsync))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Looks again after each placeholder, since other containers may start or stop meanwhile.</summary>
    private async Task OccupyAsync(string id, string address, List<string> placeholders)
    {
        var network = await engine.InspectAsync(id);
        for (var left = MaxPlaceholders; AddressOrder.CountBefore(network, address, left) > 0; left--)
        {
            var placeholder = await engine.StartPlaceholderAsync(id);
            placeholders.Add(placeholder);
            network = await engine.InspectAsync(id);
            if (network.Containers?.TryGetValue(placeholder, out var own) == true
                && own.IPv4Address.Split('/')[0] == address)
            {
                await engine.RemoveAsync(placeholder);
                placeholders.Remove(placeholder);
                return;
            }
        }
    }

    private sealed class DockerCalls(Engine engine, Toolbox toolbox) : IAddressEngine
    {
        public Task<NetworkResponse> InspectAsync(string network) =>
            Engine.CallAsync(c => engine.Client.Networks.InspectNetworkAsync(network, c));

        public Task<string> StartPlaceholderAsync(string network) => toolbox.StartInAsync(network);

        public Task StartAsync(string container) =>
            Engine.CallAsync(c => engine.Client.Containers.StartContainerAsync(container, new(), c));

        public Task RemoveAsync(string placeholder) => Removal.ContainerAsync(engine.Client.Containers, placeholder);
    }
}
