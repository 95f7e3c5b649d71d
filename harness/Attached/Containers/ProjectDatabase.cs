using Testbed.Clients;

namespace Testbed.Harness.Attached.Containers;

/// <summary>A way for clients into a database.</summary>
/// <param name="Addresses">The addresses in the containers' own network, such as <c>db:5432</c>.</param>
/// <param name="Words">Says where the load goes, such as "through haproxy:5000".</param>
internal sealed record Entrance(IReadOnlyList<string> Addresses, string Words)
{
    /// <summary>The Sentinels' own password, or null.</summary>
    public FoundLogin? SentinelLogin { get; init; }

    /// <summary>The login of a pooler that does not know the database's, or null.</summary>
    public FoundLogin? Login { get; init; }

    /// <summary>The application's connection that names this entrance, or null if the entrance is a guess.</summary>
    public AppConnection? Application { get; init; }

    /// <summary>True if the addresses are those of the servers themselves.</summary>
    public bool IsDirect { get; init; }

    public static Entrance Through(IReadOnlyList<string> addresses) =>
        new(addresses, "through " + string.Join(" and ", addresses));

    public Entrance NamedBy(AppConnection application) =>
        this with { Application = application, Words = $"{Words}, as {application.Source} says" };
}

/// <summary>One database among the user's containers, and the rules for choosing between several.</summary>
internal sealed record ProjectDatabase(KnownServer Server, IReadOnlyList<Candidate> Members)
{
    /// <summary>The routers of a sharded cluster. Clients must not bypass them.</summary>
    public IReadOnlyList<Candidate> Routers { get; init; } = [];

    /// <summary>The servers that belong to the database, but hold none of its data. They get no faults.</summary>
    public IReadOnlyList<Candidate> Assistants { get; init; } = [];

    /// <summary>The ways in that the project's applications name.</summary>
    public IReadOnlyList<Entrance> Named { get; init; } = [];

    /// <summary>An application's connection to a proxy that was not seen to lead to this database, or null.</summary>
    public AppConnection? Unconfirmed { get; init; }

    /// <summary>A sentence for each other address of an application that the load cannot use.</summary>
    public IReadOnlyList<string> Unused { get; init; } = [];

    /// <summary>The ports of proxies that lead to the primary.</summary>
    public IReadOnlyList<Entrance> Proxies { get; init; } = [];

    public Entrance? Sentinels { get; init; }

    /// <summary>The proxies at whose ports no server responded.</summary>
    public IReadOnlyList<NamedContainer> SilentProxies { get; init; } = [];

    /// <summary>The name of a proxy that has a port of its own for several members, or null.</summary>
    public string? ProxyOfFixedPorts { get; init; }

    /// <summary>True for a Redis server that does not log its writes.</summary>
    public bool LacksLog { get; init; }

    /// <summary>The reason why the members may be no single database, or null if they are one.</summary>
    public Unknown? Doubt { get; private init; }

    public IReadOnlyList<Entrance> Fronts => Sentinels is null ? Proxies : [.. Proxies, Sentinels];

    /// <summary>
    /// The applications' ways in, or else those that one would use. A project has a proxy only for that.
    /// </summary>
    public IReadOnlyList<Entrance> Entrances
    {
        get
        {
            if (Named.Count > 0)
            {
                return Named;
            }

            if (Routers.Count > 0)
            {
                return [Entrance.Through(AddressesOf(Routers))];
            }

            return Proxies.Count > 0 ? Proxies : [Sentinels ?? Direct];
        }
    }

    /// <summary>A server that is not ready for the client, or null.</summary>
    public Candidate? Unready => Members.Concat(Routers).FirstOrDefault(each => each.Failure is not null);

    /// <summary>The error of the logins that were tried, or null if the load has one.</summary>
    public Unknown? Refusal
    {
        get
        {
            if (Unready?.Failure is { Gap: Gap.LoginRefused } failure)
            {
                return failure;
            }

            var refusals = Entries.Select(each => each.Server.Refusal).ToList();
            return refusals.TrueForAll(each => each is not null) ? refusals.FirstOrDefault() : null;
        }
    }

    public bool IsSettled => Unready is null && Refusal is null && Doubt is null;

    /// <summary>
    /// The login for the load, or null for the client's own. A member without a password may only answer questions.
    /// </summary>
    public FoundLogin? Login => Entries
        .OrderBy(each => (each.Node.Login?.Password is null, each.Node.Login?.Database is null, !each.Leads))
        .FirstOrDefault()?.Node.Login;

    public string Title => $"{Server.Scheme.Title} in {string.Join(", ", Members.Select(each => each.Node.ShortName))}";

    /// <summary>
    /// The servers to which the load logs in. An arbiter has no users, and a delayed member gets a new user late.
    /// </summary>
    private IEnumerable<Candidate> Entries => Routers.Count > 0 ? Routers : Members.Where(
        each => !each.Node.IsArbiter && (each.Server.Refusal is null || each.Node.Delay == TimeSpan.Zero));

    // A replica that accepts writes would look like a second primary to the client.
    private Entrance Direct =>
        new(AddressesOf(Entries.Where(each => !each.IsWritableReplica)), "directly") { IsDirect = true };

    /// <summary>
    /// Groups the servers of one kind into databases. A missing answer never separates servers: those that it may
    /// concern form one database that is not <see cref="IsSettled"/>.
    /// </summary>
    /// <param name="areChosen">True if the user named the servers, which settles what their answers leave open.</param>
    public static List<ProjectDatabase> Among(
        KnownServer server, List<Candidate> candidates, List<Candidate> routers, bool areChosen)
    {
        // Since MongoDB 8, the configuration servers may be a shard too.
        var listed = routers.SelectMany(router => Grouping.Behind(router.Server, candidates)).ToList();
        var rest = candidates.FindAll(each => !each.Server.IsCoordinator || listed.Contains(each));
        var vague = routers.Find(each => each.Failure is not null || !each.Server.Members.IsKnown);
        rest = rest.Count == 0 && vague is not null ? candidates : rest;
        var mayMissShard = routers.Count > 0 && rest.Exists(each => each.Failure is not null);
        if (rest.Count > 0 && (vague is not null || mayMissShard))
        {
            return [new ProjectDatabase(server, rest) { Routers = routers, Doubt = vague?.Server.Members.Why }];
        }

        List<ProjectDatabase> databases = [];
        foreach (var same in routers.GroupBy(each => string.Join(',', (each.Server.Members.Value ?? []).Order())))
        {
            if (Grouping.Behind(same.First().Server, rest) is [_, ..] shards)
            {
                databases.Add(new ProjectDatabase(server, shards) { Routers = [.. same] });
                rest.RemoveAll(shards.Contains);
            }
        }

        var unplaced = rest.FindAll(each => each.WhyUnplaced() is not null);
        var groups = rest.Except(unplaced).GroupBy(each => each.Group ?? each.Node.Id).Select(group => group.ToList());
        if (unplaced.Count == 0)
        {
            return [.. databases, .. groups.Select(members => new ProjectDatabase(server, members))];
        }

        // No server knows a member that has yet to join it.
        var mayJoin = unplaced.Exists(each => each.Failure is { Gap: not Gap.LoginRefused });
        var complete = groups.Where(members => !mayJoin && !areChosen && Grouping.IsComplete(members)).ToList();
        var open = rest.Except(complete.SelectMany(members => members)).ToList();
        var doubt = open.Count > 1 && !areChosen ? unplaced[0].WhyUnplaced() : null;
        return
        [
            .. databases, .. complete.Select(members => new ProjectDatabase(server, members)),
            new ProjectDatabase(server, open) { Doubt = doubt },
        ];
    }

    /// <summary>Leaves out a lone Redis without a log, if there is a database of another kind.</summary>
    public static List<ProjectDatabase> WithoutCaches(List<ProjectDatabase> all)
    {
        var others = all.FindAll(each => each is not { LacksLog: true, Members.Count: 1, Fronts.Count: 0 });
        return others.Exists(each => each.Server.IsCache is null) ? others : all;
    }

    public bool HasMember(NamedContainer container) => Members.Any(each => each.Node.Id == container.Id);

    public bool Has(ServerDescription server) =>
        server.Process.IsKnown && Members.Any(each => each.Server.Process.Is(server.Process.Value));

    /// <summary>Returns true if a proxy's port that leads to this server is a way to write.</summary>
    public bool TakesWritesAt(ServerDescription behind) =>
        behind.Process.IsKnown && Members.Any(each => each.Leads && each.Server.Process.Is(behind.Process.Value));

    /// <summary>Returns the entrance of an application that names servers of this database, or null.</summary>
    /// <param name="ids">The containers that it names.</param>
    public Entrance? EntranceAt(IReadOnlyList<string> ids, bool isDirectOnly)
    {
        var named = Entries.Where(each => ids.Contains(each.Node.Id)).ToList();
        if (Routers.Count > 0)
        {
            return named.Count > 0 ? Entrance.Through(AddressesOf(named)) : null;
        }

        // A string that names only replicas is one for reads, unless the client finds the primary by itself.
        var followsMembers = Server.ClientsFollowMembers
            || named.Exists(each => each.Server.Writers == WriterLayout.Sharded);
        var namesAny = named.Count > 0 || Assistants.Any(each => ids.Contains(each.Node.Id));
        if (namesAny && followsMembers && !isDirectOnly)
        {
            return Direct;
        }

        // A client can be given only one server that accepts writes, unless all belong to one cluster.
        var first = ids.Select(id => named.Find(each => each.Node.Id == id && each.Leads)).OfType<Candidate>()
            .FirstOrDefault();
        var used =
            named.Where(each => each == first || each.Server.Cluster.IsKnown || each.Server.Primaries.Count == 0);
        return first is null ? null : Direct with { Addresses = AddressesOf(used) };
    }

    public string UrlOf(Entrance entrance, string login = "") =>
        $"{Server.Scheme.Name}://{login}{string.Join(',', entrance.Addresses)}";

    private static string[] AddressesOf(IEnumerable<Candidate> servers) =>
        [.. servers.Select(each => FormattableString.Invariant($"{each.Node.Host}:{each.Node.Port}"))];
}
