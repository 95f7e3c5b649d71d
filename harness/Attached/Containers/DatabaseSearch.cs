using Testbed.Clients;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Finds the databases of one kind among the user's containers, with their logins and entrances.</summary>
internal sealed class DatabaseSearch(SystemDescription system, IReadOnlyList<NamedContainer> all, TimeProvider time)
{
    /// <summary>The ports of Patroni's HAProxy, PgBouncer, ProxySQL and MySQL Router, even if not exposed.</summary>
    private static readonly int[] UsualProxyPorts = [5000, 6432, 6033, 6446];

    private readonly KnownServer _server = system.Client.Kind!.Server!;
    private readonly ServerInquiry _inquiry = new(system.WithRoles(), new ContainerNames(all), null, time);

    /// <summary>Returns true if a Patroni among the containers keeps its state in etcd.</summary>
    public static async Task<bool> EtcdServesPatroniAsync(IEnumerable<NamedContainer> all)
    {
        foreach (var patroni in all.Where(each => each.IsPatroni))
        {
            var file = await new ContainerLogins(patroni).PatroniFileAsync();
            var texts = patroni.Variables.Append(file?.Text ?? "");
            if (texts.Any(text => text.Contains("etcd", StringComparison.OrdinalIgnoreCase)))
            {
                return true;
            }
        }

        return false;
    }

    /// <param name="user">The user that the options name, or null.</param>
    /// <param name="hasPassword">True if the options have a password, so that no other is tried.</param>
    public async Task<ProjectDatabase[]> FindAsync(string? user, bool hasPassword, CancellationToken cancel)
    {
        var servers = new NodeSearch(system, [], time).ServersAmong(all)
            .FindAll(each => each.Container.Runs(_server.Programs));
        var candidates = await _inquiry.AskAsync(
            servers, triesClient: hasPassword, login => !hasPassword && (user is null || login.User == user), cancel);
        var databases = ProjectDatabase.Among(_server, candidates);
        return await Task.WhenAll(databases.Select(async database =>
        {
            var fronts = await ProxiesOfAsync(database, cancel);

            // With several replicated groups, only the user can say which Sentinel watches which.
            var replicated = databases.FindAll(each => each.Members.Count > 1);
            var isWatched = databases.Count == 1 || (replicated is [var only] && only == database);
            var container = all.First(each => each.Id == database.Members[0].Node.Id);
            return database with
            {
                Fronts = isWatched && _server.HasSentinels ? [.. fronts, .. await SentinelsAsync()] : fronts,
                LacksLog = _server.IsCache?.Invoke(string.Join(' ', container.Arguments)) ?? false,
            };
        }));
    }

    private async Task<List<Entrance>> ProxiesOfAsync(ProjectDatabase database, CancellationToken cancel)
    {
        if (_server.ClientsFollowMembers || database.Failure is not null)
        {
            return [];
        }

        var ports = (
            from proxy in all
            where proxy.IsProxy && !proxy.Runs(_server.Programs)
            from port in proxy.Ports.Union([system.Client.DefaultPort ?? 0, .. UsualProxyPorts]).Order()
            where port > 0
            select (Proxy: proxy, Port: port)).ToList();
        var behind = await Task.WhenAll(
            ports.Select(each => _inquiry.ServerBehindAsync(each.Proxy, each.Port, database.Login, cancel)));
        var addresses = ports.Where((_, index) => database.TakesWritesAt(behind[index]))
            .Select(each => $"{each.Proxy.ShortName}:{each.Port}");
        return [.. addresses.Select(address => new Entrance([address], "through " + address))];
    }

    private async Task<List<Entrance>> SentinelsAsync()
    {
        var sentinels = all.Where(each => each.IsSentinel).ToList();
        if (sentinels.Count == 0)
        {
            return [];
        }

        var logins = await ContainerLogins.ReadAsync(sentinels[0], _server);
        var entrance = new Entrance(
            [.. sentinels.Select(each => $"{each.ShortName}:{each.SentinelPort}")], "where the Sentinels direct it");
        return [entrance with { SentinelLogin = logins.Find(login => login.Password is not null) }];
    }
}
