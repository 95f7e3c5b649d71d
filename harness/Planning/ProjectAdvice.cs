using Testbed.Clients;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Options;
using Testbed.Reports;

namespace Testbed.Harness.Planning;

/// <summary>Says what the search of a project has left open, and which command settles it.</summary>
/// <param name="said">The options that the user typed.</param>
/// <param name="found">All databases of the project.</param>
/// <param name="hasFronts">True if the project has a proxy or a Sentinel.</param>
internal sealed class ProjectAdvice(RunSpec said, IReadOnlyList<ProjectDatabase> found, bool hasFronts)
{
    /// <summary>Lists each database with a command for each of its entrances.</summary>
    public IEnumerable<string> Offers() => found.SelectMany(database => database.IsSettled
        ? database.Entrances.SelectMany(entrance => (string[])
            [TableLayout.Printable($"  {database.Title}, {entrance.Words}:"), "    " + CommandFor(database, entrance)])
        : Explain(database).Split('\n').Select(line => "  " + line));

    public string CommandFor(ProjectDatabase database, Entrance entrance) =>
        $"harness run {Narrowed(database).With(Flags.Nodes, NodeChoice.Parse(database.UrlOf(entrance)))}";

    /// <summary>Explains a database that is not <see cref="ProjectDatabase.IsSettled"/>.</summary>
    public string Explain(ProjectDatabase database)
    {
        if (database.Unready is { HasTlsMismatch: true } secured)
        {
            return ExplainTls(database, secured);
        }

        if (database.Refusal is { } refusal)
        {
            return TableLayout.Printable($"{database.Title}, but could not log in ({refusal.Words}); give the login:")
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
        $"harness run {OfKind(database)} {Flags.ClientSetting.Name} user=USER {Flags.ClientSetting.Name} password=PASSWORD";

    private string CommandWithLogin(ProjectDatabase database)
    {
        // A URL of the servers would bypass their proxy, or list a writable replica. Only the login shows either.
        var mayHaveWritableReplica = database is { Server.SourceVariables.Length: > 0, Members.Count: > 1 };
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
        ? said.With(Flags.Containers, string.Join(',', database.Members.Select(each => each.Node.ShortName))) : said;
}
