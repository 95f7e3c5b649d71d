using Testbed.Clients;

namespace Testbed.Harness.Attached.Containers;

/// <summary>A way for clients into a database.</summary>
/// <param name="Addresses">The addresses in the containers' own network, such as <c>db:5432</c>.</param>
/// <param name="Words">Says where the load goes, such as "through haproxy:5000".</param>
internal sealed record Entrance(IReadOnlyList<string> Addresses, string Words)
{
    /// <summary>The Sentinels' own password, or null.</summary>
    public FoundLogin? SentinelLogin { get; init; }
}

/// <summary>One database among the user's containers, and the rules for choosing between several.</summary>
internal sealed record ProjectDatabase(KnownServer Server, IReadOnlyList<Candidate> Members)
{
    /// <summary>The proxies and Sentinels that lead to the primary.</summary>
    public IReadOnlyList<Entrance> Fronts { get; init; } = [];

    /// <summary>True for a Redis server that was not told to log its writes.</summary>
    public bool LacksLog { get; init; }

    /// <summary>The ways in. An application uses a proxy or the Sentinels if there are any.</summary>
    public IReadOnlyList<Entrance> Entrances => Fronts.Count > 0 ? Fronts : [Direct];

    /// <summary>The reason why the server could not be asked, or null.</summary>
    public string? Failure => Members[0].Failure;

    /// <summary>
    /// The login for the load, or null for the client's own. A member without a password may only answer questions.
    /// </summary>
    public FoundLogin? Login => Members
        .OrderBy(each => (each.Node.Login?.Password is null, each.Node.Login?.Database is null, !each.Leads))
        .First().Node.Login;

    public string Title => $"{Server.Scheme.Title} in {string.Join(", ", Members.Select(each => each.Node.ShortName))}";

    // A replica that accepts writes would look like a second primary to the client, and an arbiter has no users.
    private Entrance Direct => new(
        [
            .. Members.Where(each => !each.IsWritableReplica && !each.Node.IsArbiter)
                .Select(each => $"{each.Node.ShortName}:{each.Node.Port}"),
        ],
        "directly");

    /// <summary>Groups the servers of one kind into databases. A server without a group is one by itself.</summary>
    public static List<ProjectDatabase> Among(KnownServer server, IEnumerable<Candidate> candidates) =>
    [
        .. candidates.GroupBy(each => each.Identity.Group ?? each.Node.Id)
            .Select(group => new ProjectDatabase(server, [.. group])),
    ];

    /// <summary>Leaves out a lone Redis without a log, if there is a database of another kind.</summary>
    public static List<ProjectDatabase> WithoutCaches(List<ProjectDatabase> all)
    {
        var others = all.FindAll(each => each is not { LacksLog: true, Members.Count: 1, Fronts.Count: 0 });
        return others.Exists(each => each.Server.IsCache is null) ? others : all;
    }

    /// <summary>Returns true if a proxy's port that leads to this server is a way to write.</summary>
    public bool TakesWritesAt(string? self) =>
        self is not null && Members.Any(each => each.Leads && each.Identity.Self == self);

    public string UrlOf(Entrance entrance) => $"{Server.Scheme.Name}://{string.Join(',', entrance.Addresses)}";
}
