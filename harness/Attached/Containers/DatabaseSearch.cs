using System.Globalization;
using Testbed.Clients;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Finds the databases of one kind among the user's containers, with their logins and entrances.</summary>
/// <param name="user">The user that the options name, or null.</param>
/// <param name="hasPassword">True if the options have a password, so that no other is tried.</param>
internal sealed class DatabaseSearch(
    SystemDescription system, IReadOnlyList<NamedContainer> all, string? user, bool hasPassword, TimeProvider time)
{
    /// <summary>A port for reads may lead to the primary too, but hardly this often in a row.</summary>
    public const int ProxySamples = 8;

    private readonly KnownServer _server = system.Client.Kind!.Server!;
    private readonly ContainerNames _names = new(all);

    /// <summary>The connections whose addresses are all in the project.</summary>
    private readonly List<AppConnection> _applications = [];

    /// <summary>A sentence for each other connection.</summary>
    private readonly List<string> _unusable = [];

    private ServerInquiry Inquiry => field ??= new(system.WithRoles(), _names, null, time)
    {
        FurtherLogins = [.. _applications.Where(StaysInProject).Select(each => each.Login).OfType<FoundLogin>()],
    };

    /// <summary>Returns the programs whose servers only keep the state of another store's manager.</summary>
    public static async Task<string[]> StateKeepersAsync(IEnumerable<NamedContainer> all)
    {
        var keepers = all.SelectMany(container => Companions.All.Select(each => each.StateKeeperOfAsync(container)));
        return [.. (await Task.WhenAll(keepers)).OfType<string>()];
    }

    /// <summary>Asks the servers and routers, and groups them. The result has no proxies or Sentinels yet.</summary>
    /// <param name="addresses">The addresses that the options name.</param>
    public async Task<List<ProjectDatabase>> FindAsync(IReadOnlyList<string> addresses, CancellationToken cancel)
    {
        await ReadApplicationsAsync();
        var search = new NodeSearch(system, addresses, time);
        var servers = search.ServersAmong(all).FindAll(each => each.Container.Runs(_server.Programs));
        var routers = search.RoutersAmong(all);

        // Shards do not have their router's users, but describe themselves to anybody.
        var candidates = await Inquiry.AskAsync(
            [.. servers, .. routers], triesClient: hasPassword,
            login => Admits(login) || (routers.Count > 0 && login.Password is null), cancel);
        var holders = candidates[..servers.Count].FindAll(each => each.AssistedGroup is null);
        var databases =
            ProjectDatabase.Among(_server, holders, candidates[servers.Count..], all.Any(each => each.IsChosen));
        return databases.ConvertAll(database => database with
        {
            Assistants = candidates.FindAll(
                each => each.AssistedGroup is { } group && database.Members.Any(member => member.Group == group)),
        });
    }

    public async Task<ProjectDatabase[]> WithEntrancesAsync(List<ProjectDatabase> databases, CancellationToken cancel)
    {
        // With several replicated groups, only the user can say which Sentinel watches which.
        var replicated = databases.FindAll(each => each.Members.Count > 1);
        return await Task.WhenAll(databases.Select(async database =>
        {
            var isWatched = databases.Count == 1 || (replicated is [var only] && only == database);
            database = database with
            {
                Sentinels = isWatched && _server.Sentinels is not null ? await SentinelsAsync() : null,
                LacksLog = LacksLog(database.Members[0]),
            };
            if (!database.IsSettled)
            {
                return database;
            }

            return ServiceEntry.In(all) is { } service ? await WithServiceAsync(database, service, cancel)
                : await WithProxiesAsync(await WithNamedAsync(database, cancel), cancel);
        }));
    }

    private async Task ReadApplicationsAsync()
    {
        foreach (var application in AppConnection.AllIn(all, _server, system.Client.DefaultPort ?? 0))
        {
            if (await application.WhyUnusableAsync(_names) is not { } why)
            {
                _applications.Add(application);
            }
            else if (!application.IsGuess)
            {
                _unusable.Add(why);
            }
        }
    }

    private bool StaysInProject(AppConnection application) =>
        application.Addresses.SelectMany(_names.At).All(each => each.MayLeadTo(_server));

    private bool Admits(FoundLogin login) => !hasPassword && (user is null || login.User == user);

    /// <summary>The user has named the way in, so those of applications and proxies do not matter.</summary>
    private async Task<ProjectDatabase> WithServiceAsync(
        ProjectDatabase database, NamedContainer service, CancellationToken cancel)
    {
        var entrance = await service.Entry!.EntranceAsync(service.Host, database, all, async port =>
            database.TakesWritesAt(await SampleAsync(database, service, port, null, database.Login, cancel)));
        return entrance is null ? database : database with { Named = [entrance] };
    }

    private async Task<ProjectDatabase> WithNamedAsync(ProjectDatabase database, CancellationToken cancel)
    {
        List<Entrance> found = [];
        List<string> unused = [.. _unusable];
        foreach (var application in _applications)
        {
            var named = application.Addresses.SelectMany(_names.At).ToList();
            var isDirectOnly = application.Settings.GetValueOrDefault(_server.DirectSetting ?? "") == "true";
            var direct = database.EntranceAt(named.ConvertAll(each => each.Id), isDirectOnly);
            var entrance = named.Count > 0 && named.TrueForAll(each => each.IsSentinel) ? database.Sentinels
                : direct ?? await ProxyEntranceAsync(database, application, cancel);
            if (entrance is not null)
            {
                found.Add(entrance.NamedBy(application));
            }
            else if (named.Exists(database.HasMember))
            {
                var why = database.Routers.Count > 0 ? "is behind a router" : "is not the primary";
                unused.Add(application.Unused(application.Addresses[0], why));
            }
            else if (!application.IsGuess
                && !named.Exists(each => each.Runs([.. _server.Programs, .. _server.Routers])))
            {
                database = database with { Unconfirmed = application };
            }
        }

        // Beside a proxy, the address of a server is meant for migrations or backups.
        var meant = found.Where(each => !each.IsDirect || found.TrueForAll(other => other.IsDirect));
        return database with
        {
            Named = [.. meant.DistinctBy(each => string.Join(',', each.Addresses.Order()))],
            Unused = unused,
        };
    }

    /// <summary>
    /// Returns the application's way through known proxies or virtual addresses, if it leads to the primary. Any other
    /// container gets no login, since it may be a tunnel out of the project.
    /// </summary>
    private async Task<Entrance?> ProxyEntranceAsync(
        ProjectDatabase database, AppConnection application, CancellationToken cancel)
    {
        if (!application.Addresses.SelectMany(_names.At).All(each => each.IsProxy))
        {
            return null;
        }

        FoundLogin?[] logins = application.Login is { } own && Admits(own) ? [database.Login, own] : [database.Login];
        foreach (var login in logins)
        {
            var behind = await Task.WhenAll(application.Addresses.Select(address => SampleAtAsync(address, login)));
            if (behind.Any(database.TakesWritesAt))
            {
                var members = application.Addresses.Where((_, index) => database.Has(behind[index]));
                return Entrance.Through([.. members]) with { Login = login };
            }
        }

        return null;

        Task<ServerDescription> SampleAtAsync(string address, FoundLogin? login)
        {
            var port = int.Parse(NodePlace.PortOf(address), CultureInfo.InvariantCulture);
            return _names.At(address) is [var proxy, ..] ? SampleAsync(database, proxy, port, null, login, cancel)
                : SampleAsync(database, application.Container, port, address, login, cancel);
        }
    }

    private Task<ServerDescription> SampleAsync(
        ProjectDatabase database, NamedContainer proxy, int port, string? address, FoundLogin? login,
        CancellationToken cancel)
    {
        var samples = database.Members.All(each => each.Leads) ? 1 : ProxySamples;
        return Inquiry.SampleAsync(proxy, port, address, login, samples, database.TakesWritesAt, cancel);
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
        if (_server.ClientsFollowMembers || database.Named.Count > 0)
        {
            return database;
        }

        var usualPorts = Companions.All.SelectMany(each => each.ProxyPorts).Append(system.Client.DefaultPort ?? 0);
        List<(NamedContainer Proxy, int Port)> ports = [];
        foreach (var proxy in all.Where(each => each.IsProxy && !each.Runs(_server.Programs)))
        {
            var ofMembers = await PortsOfMembersAsync(database, proxy);
            database = ofMembers.Count == 0 ? database : database with { ProxyOfFixedPorts = proxy.ShortName };
            ports.AddRange(
                proxy.Ports.Union(usualPorts).Except([0, .. ofMembers]).Order().Select(port => (proxy, port)));
        }

        var behind = await Task.WhenAll(
            ports.Select(each => SampleAsync(database, each.Proxy, each.Port, null, database.Login, cancel)));
        var addresses = ports.Where((_, index) => database.TakesWritesAt(behind[index]))
            .Select(each => $"{each.Proxy.Host}:{each.Port}");
        var responding = ports.Where((_, index) => behind[index].Silence is not { Gap: Gap.Unreachable });
        return database with
        {
            Proxies = [.. addresses.Select(address => Entrance.Through([address]))],
            SilentProxies = database.ProxyOfFixedPorts is not null ? []
                : [.. ports.Select(each => each.Proxy).Except(responding.Select(each => each.Proxy))],
        };
    }

    /// <summary>Returns the ports with which a proxy only exposes single members. None follows a successor.</summary>
    private async Task<List<int>> PortsOfMembersAsync(ProjectDatabase database, NamedContainer proxy)
    {
        var ports = (await HaproxyFile.FixedPortsAsync(proxy)).Where(port => _names.Called(port.Value) is [var only]
            && database.Members.Any(member => member.Node.Id == only.Id)).ToList();
        return ports.DistinctBy(port => port.Value).Count() > 1 ? ports.ConvertAll(port => port.Key) : [];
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
            [.. sentinels.Select(each => $"{each.Host}:{each.SentinelPort}")], "where the Sentinels direct it");
        return entrance with { SentinelLogin = logins.Find(login => login.Password is not null) };
    }
}
