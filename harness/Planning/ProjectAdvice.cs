using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;

namespace Testbed.Harness.Planning;

/// <summary>Says what the search of a project has left open, and which command settles it.</summary>
/// <param name="said">The options that the user typed.</param>
/// <param name="found">All databases of the project.</param>
internal sealed class ProjectAdvice(
    RunSpec said, IReadOnlyList<ProjectDatabase> found, IReadOnlyList<NamedContainer> all)
{
    private readonly FaultSettings _faults = new(said);

    /// <summary>Lists each database with a command for each of its entrances.</summary>
    public IEnumerable<string> Offers() => found.SelectMany(OffersFor).Select(line => "  " + line);

    /// <summary>Returns false if the planner would refuse the user's options for this database.</summary>
    public bool Suits(ProjectDatabase database) =>
        database.IsSettled && !LacksReplica(database) && !MayBeErased(database);

    public string CommandFor(ProjectDatabase database, Entrance entrance)
    {
        var options = Narrowed(database).With(Flags.Nodes, NodeChoice.Parse(database.UrlOf(entrance)));
        var isNamed = (entrance.Login ?? database.Login)?.Database is not null
            || entrance.Application?.Settings.ContainsKey(RoutingClient.DatabaseSetting) == true;
        return $"harness run {options}{(isNamed ? "" : DatabaseBlank(database))}";
    }

    /// <summary>Returns the value of <c>--containers</c> that leaves out the other databases' servers.</summary>
    public string ContainersOf(ProjectDatabase database)
    {
        // Without a project, the run would know only the listed containers, so proxies must stay in the list.
        var keepsOthers = !said.Has(Flags.Compose) && !said.Has(Flags.Service);
        var others = all.Where(each => keepsOthers && !each.Runs(database.Server.Programs));
        return string.Join(',', all.Where(database.HasMember).Union(others)
            .Select(each => each.GivenPort is { } port ? $"{each.ShortName}:{port}" : each.ShortName));
    }

    /// <summary>Explains a database that is not <see cref="ProjectDatabase.IsSettled"/>.</summary>
    public string Explain(ProjectDatabase database)
    {
        if (database.Unready is { HasTlsMismatch: true } secured)
        {
            return ExplainTls(database, secured);
        }

        if (database.Refusal is { } refusal)
        {
            // A delayed replica may refuse a new user that the other members accept.
            var isOnlyOne = database.Members.Count(each => each.Failure is not null) == 1
                && database.Members.Any(each => each is { Leads: true, Server.Refusal: null });
            var where = isOnlyOne ? $" to {database.Unready!.Node.ShortName}, which may not have received the user yet" : "";
            return TableLayout.Printable($"{database.Title}, but could not log in{where} ({refusal.Words}); give the login:")
                + $"\n  {CommandWithLogin(database)}";
        }

        if (database.Unready is { } unready)
        {
            var remedy = unready.Failure!.Gap == Gap.Starting ? "repeat the command when it is ready"
                : "repeat the command when it responds, or give its real port with --containers NAME:PORT,...";
            return TableLayout.Printable($"{database.Title}, but {unready.Node.ShortName} {unready.Trouble}; {remedy}");
        }

        var (question, otherwise) = database.Routers.Count > 0
            ? ("which of them are the shards of the router", "name the router with --nodes and the shards with --containers")
            : ("whether they are one database", "name the nodes of one with --containers");
        return TableLayout.Printable($"{database.Title}, but cannot tell {question} ({database.Doubt!.Words}); "
            + $"{otherwise}, or log in as an administrator:") + $"\n  {CommandWithSettings(database)}";
    }

    private IEnumerable<string> OffersFor(ProjectDatabase database)
    {
        if (LacksReplica(database))
        {
            return [TableLayout.Printable($"{database.Title} has no replica, which these faults need")];
        }

        if (!database.IsSettled)
        {
            return Explain(database).Split('\n');
        }

        var risk = MayBeErased(database) ? "; it keeps writes only in memory, so a kill can erase your own data" : "";
        var consent = MayBeErased(database) ? " " + Flags.AllowOutage.Name : "";
        return database.Entrances.SelectMany(entrance => (string[])
        [
            TableLayout.Printable($"{database.Title}, {entrance.Words}{risk}:"),
            $"  {CommandFor(database, entrance)}{consent}",
        ]);
    }

    /// <summary>With a single server, <c>--failovers</c> can only measure restarts.</summary>
    private bool LacksReplica(ProjectDatabase database)
    {
        var needsSuccessor = _faults is { Failovers: > 0, Trigger: null, FailoverBy.EndsNode: false };
        return database.Members.Count == 1 && (needsSuccessor || _faults.Request is { Kill: > 0, KillRole: "replica" });
    }

    private bool MayBeErased(ProjectDatabase database)
    {
        var kills = _faults is { Failovers: > 0, Trigger: null, FailoverBy.EndsNode: true } or { Request.Kill: > 0 };
        return database.LacksLog && kills && !_faults.AllowOutage && !said.Has(Flags.Service);
    }

    /// <summary>Returns the option for a database, if the server has no default and the user named none.</summary>
    private string DatabaseBlank(ProjectDatabase database) =>
        database.Server.CatalogDatabase is null
            || said.Get(Flags.ClientSetting).ContainsKey(RoutingClient.DatabaseSetting)
            ? "" : $" {Flags.ClientSetting.Name} {RoutingClient.DatabaseSetting}=DATABASE";

    private string ExplainTls(ProjectDatabase database, Candidate server)
    {
        if (ClientSecurity.DecideTls(said.Get(Flags.ClientSetting)))
        {
            return TableLayout.Printable($"{database.Title}, but {server.Node.ShortName} {server.Trouble}");
        }

        // The harness reaches a container by an IP address, which its certificate does not name.
        var setting = Flags.ClientSetting.Name;
        return TableLayout.Printable($"{database.Title}, but {server.Node.ShortName} requires TLS; give the certificate of "
                + "its authority, and also tls_cert and tls_key if it asks for the client's:")
            + $"\n  harness run {OfKind(database)} {setting} tls_ca=FILE {setting} tls_verify=ca";
    }

    /// <summary>Keeps further client settings from applying to the project's other databases.</summary>
    private string OfKind(ProjectDatabase database) => found.All(each => each.Server == database.Server)
        ? $"{Narrowed(database)}" : $"{Narrowed(database)} {Flags.Strategy.Alias} {database.Server.Scheme.Store}";

    private string CommandWithSettings(ProjectDatabase database) =>
        $"harness run {OfKind(database)} {Flags.ClientSetting.Name} user=USER {Flags.ClientSetting.Name} password=PASSWORD"
        + DatabaseBlank(database);

    private string CommandWithLogin(ProjectDatabase database)
    {
        // A URL of the servers would bypass their proxy, or list a writable replica. Only the login shows either.
        var mayHaveWritableReplica = database is { Server.SourceVariables.Length: > 0, Members.Count: > 1 };
        var hasFronts = all.Any(each => each.IsProxy || each.IsSentinel);
        if ((hasFronts || mayHaveWritableReplica) && !database.Server.ClientsFollowMembers)
        {
            return CommandWithSettings(database);
        }

        var url = database.UrlOf(database.Entrances[0], "USER:PASSWORD@");
        var path = database.Server.NeedsDatabase ? "/DATABASE" : "";
        return $"harness run {Narrowed(database)} {Flags.Nodes.Name} {url}{path}";
    }

    /// <summary>Names the database's containers if the project has another one of its kind.</summary>
    private RunSpec Narrowed(ProjectDatabase database) => found.Count(each => each.Server == database.Server) > 1
        ? said.With(Flags.Containers, ContainersOf(database)) : said;
}
