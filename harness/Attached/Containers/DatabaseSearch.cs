using Testbed.Clients;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Finds the databases of one kind among the user's containers, with their logins and entrances.</summary>
internal sealed class DatabaseSearch(SystemDescription system, IReadOnlyList<NamedContainer> all, TimeProvider time)
{
    /// <summary>A port for reads may lead to the primary too, but hardly this often in a row.</summary>
    private const int ProxySamples = 8;

    private readonly KnownServer _server = system.Client.Kind!.Server!;
    private readonly ServerInquiry _inquiry = new(system.WithRoles(), new ContainerNames(all), null, time);

    /// <summary>Returns the programs whose servers only keep the state of another store's manager.</summary>
    public static async Task<string[]> StateKeepersAsync(IEnumerable<NamedContainer> all)
    {
        var keepers = all.SelectMany(container => Companions.All.Select(each => each.StateKeeperOfAsync(container)));
        return [.. (await Task.WhenAll(keepers)).OfType<string>()];
    }

    /// <summary>Asks the servers and routers, and groups them. The result has no proxies or Sentinels yet.</summary>
    /// <param name="addresses">The addresses that the options name.</param>
    /// <param name="user">The user that the options name, or null.</param>
    /// <param name="hasPassword">True if the options have a password, so that no other is tried.</param>
    public async Task<List<ProjectDatabase>> FindAsync(
        IReadOnlyList<string> addresses, string? user, bool hasPassword, CancellationToken cancel)
    {
        var search = new NodeSearch(system, addresses, time);
        var servers = search.ServersAmong(all).FindAll(each => each.Container.Runs(_server.Programs));
        var candidates = await _inquiry.AskAsync(
            [.. servers, .. search.RoutersAmong(all)], triesClient: hasPassword,
            login => !hasPassword && (user is null || login.User == user), cancel);
        return ProjectDatabase.Among(
            _server, candidates[..servers.Count], candidates[servers.Count..], all.Any(each => each.IsChosen));
    }

    public async Task<ProjectDatabase[]> WithEntrancesAsync(List<ProjectDatabase> databases, CancellationToken cancel)
    {
        // With several replicated groups, only the user can say which Sentinel watches which.
        var replicated = databases.FindAll(each => each.Members.Count > 1);
        return await Task.WhenAll(databases.Select(async database =>
        {
            var isWatched = databases.Count == 1 || (replicated is [var only] && only == database);
            return await WithProxiesAsync(database, cancel) with
            {
                Sentinels = isWatched && _server.Sentinels is not null ? await SentinelsAsync() : null,
                LacksLog = LacksLog(database.Members[0]),
            };
        }));
    }

    private bool LacksLog(Candidate member)
    {
        if (member.Server.KeepsLog.IsKnown)
        {
            return !member.Server.KeepsLog.Value;
        }

        var container = all.First(each => each.Id == member.Node.Id);
        return _server.IsCache?.Invoke(string.Join(' ', container.Arguments)) ?? false;
    }

    private async Task<ProjectDatabase> WithProxiesAsync(ProjectDatabase database, CancellationToken cancel)
    {
        if (_server.ClientsFollowMembers || !database.IsSettled)
        {
            return database;
        }

        var usualPorts = Companions.All.SelectMany(each => each.ProxyPorts).Append(system.Client.DefaultPort ?? 0);
        var ports = (
            from proxy in all
            where proxy.IsProxy && !proxy.Runs(_server.Programs)
            from port in proxy.Ports.Union(usualPorts).Order()
            where port > 0
            select (Proxy: proxy, Port: port)).ToList();
        var samples = database.Members.All(each => each.Leads) ? 1 : ProxySamples;
        var behind = await Task.WhenAll(ports.Select(each =>
            _inquiry.SampleAsync(each.Proxy, each.Port, database.Login, samples, database.TakesWritesAt, cancel)));
        var addresses = ports.Where((_, index) => database.TakesWritesAt(behind[index]))
            .Select(each => $"{each.Proxy.ShortName}:{each.Port}");
        var responding = ports.Where((_, index) => behind[index].Silence is not { Gap: Gap.Unreachable });
        return database with
        {
            Proxies = [.. addresses.Select(address => new Entrance([address], "through " + address))],
            SilentProxies = [.. ports.Select(each => each.Proxy).Except(responding.Select(each => each.Proxy))],
        };
    }

    private async Task<Entrance?> SentinelsAsync()
    {
        var sentinels = all.Where(each => each.IsSentinel).ToList();
        if (sentinels.Count == 0)
        {
            return null;
        }

        var logins = await ContainerLogins.ReadAsync(sentinels[0], _server);
        var entrance = new Entrance(
            [.. sentinels.Select(each => $"{each.ShortName}:{each.SentinelPort}")], "where the Sentinels direct it");
        return entrance with { SentinelLogin = logins.Find(login => login.Password is not null) };
    }
}
