using Testbed.Clients;
using Testbed.Clients.Resp;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Reports;

namespace Testbed.Harness.Planning;

/// <summary>
/// Completes the options from the containers of <c>--compose</c> or <c>--containers</c>: the database and its entrance
/// if <c>--nodes</c> is missing, and the login if <c>--nodes</c> names containers but no password.
/// </summary>
internal sealed class ProjectResolver(RunSpec spec, IReadOnlyList<NamedContainer> all, RunContext context)
{
    /// <summary>Only reads. Throws <see cref="UsageException"/> with a command for each choice if in doubt.</summary>
    public static async Task<RunSpec> CompleteAsync(RunSpec spec, RunContext context, CancellationToken cancel)
    {
        var mayAttach = !spec.IsMeant(Flags.Cluster) || spec.Get(Flags.Cluster) == ClusterKind.Attach;
        var isOwnStore = spec.IsMeant(Flags.Strategy) && spec.Get(Flags.Strategy).Client.Kind?.Server is null;
        if (context.UserContainers is not { } platform || Placement.ContainersIn(spec) is not { } choice
            || !mayAttach || isOwnStore)
        {
            return spec;
        }

        // A property file or libpq's variables may name the server, too.
        var given = spec.Has(Flags.Nodes) || spec.Get(Flags.Cluster) == ClusterKind.Attach
            ? ConnectionResolver.Resolve(spec, context.DirectoryPath) : spec;
        var needsStore = !given.Has(Flags.Nodes) && (spec.IsMeant(Flags.Compose) || spec.IsMeant(Flags.Containers));
        var mayNeedLogin = given.Get(Flags.Nodes) is { Addresses.Count: > 0 }
            && given.Get(Flags.Strategy).Client.Kind?.Server is not null && LoginIn(given).Password is null;
        if (!needsStore && !mayNeedLogin)
        {
            return spec;
        }

        var all = await platform.ListAsync(choice, spec.Get(Flags.NodeAccess), cancel);
        var resolver = new ProjectResolver(spec, all, context);
        return needsStore ? await resolver.WithStoreAsync(cancel) : await resolver.WithLoginAsync(given, cancel);
    }

    private async Task<RunSpec> WithStoreAsync(CancellationToken cancel)
    {
        var areChosen = all.Any(each => each.IsChosen);
        var kinds = ClientKind.BuiltIn.Where(kind => kind.Server is { } server
            && all.Any(each => (each.IsChosen || !areChosen) && each.Runs(server.Programs))
            && (!spec.IsMeant(Flags.Strategy) || spec.Get(Flags.Strategy).Client.Kind == kind)).ToList();
        if (kinds.Count > 1 && await DatabaseSearch.EtcdServesPatroniAsync(all))
        {
            kinds.Remove(ClientKind.Etcd);
        }

        // A setting that only some of the clients have chooses among them.
        var settings = spec.Get(Flags.ClientSetting).Keys;
        kinds = kinds.FindAll(kind => settings.All(kind.Settings.Contains)) is [_, ..] fitting ? fitting : kinds;
        UsageException.ThrowIf(kinds.Count == 0,
            "none of the containers runs a database that the harness knows; give its URL in --nodes", Flags.Compose);

        var byKind = await Task.WhenAll(kinds.Select(kind => SearchAsync(Trial(kind), cancel)));
        var found = byKind.SelectMany(each => each).ToList();
        var meant = ProjectDatabase.WithoutCaches(found);
        if (meant is not [{ Entrances: [var entrance] } database])
        {
            var what = meant.Count > 1 ? "several databases" : "several ways into the database";
            throw new UsageException(string.Join('\n',
                found.SelectMany(each => Offers(each, found)).Prepend($"the containers have {what}; choose one:")));
        }

        List<string> notes = [$"found {database.Title}; the load goes {entrance.Words}"];
        if (database.Fronts.Count == 0 && all.FirstOrDefault(each => each.IsProxy) is { } proxy)
        {
            notes.Add($"{proxy.ShortName} does not lead to the primary with this login; to test through it, give its URL in --nodes");
        }

        notes.AddRange(found.Except(meant).Select(cache =>
            $"{cache.Title} seems to be a cache; to test it instead: {CommandFor(cache, cache.Entrances[0], found)}"));
        var nodes = NodeChoice.Parse(database.UrlOf(entrance));
        return Completed(spec, database, nodes, entrance, notes);
    }

    private async Task<RunSpec> WithLoginAsync(RunSpec given, CancellationToken cancel)
    {
        var names = new ContainerNames(all);
        var addresses = given.Get(Flags.Nodes)!.Addresses;
        if (addresses.Any(address => names.At(address).Count == 0))
        {
            return spec;
        }

        var found = await SearchAsync(given, cancel);
        var named = names.At(addresses[0])[0];
        var database = Array.Find(found, each => each.Members.Any(member => member.Node.Id == named.Id)
            || each.Fronts.Any(front => names.At(front.Addresses[0]).Contains(named)));
        database ??= found is [var only] ? only : null;

        // The run itself reports a login that is missing or refused.
        if (database is not { Failure: null, Login: { } login } || login is { User: null, Password: null })
        {
            return spec;
        }

        var entrance = named.IsSentinel ? database.Fronts.FirstOrDefault(each => each.SentinelLogin is not null) : null;
        var isComplete = login.Password is null && LoginIn(given).User is not null;
        return isComplete ? spec : Completed(given, database, null, entrance, []);
    }

    /// <summary>Returns the options with which a client of this kind would run, to ask its servers.</summary>
    private RunSpec Trial(ClientKind kind)
    {
        var nodes = NodeChoice.Parse($"{kind.Server!.Scheme.Name}://localhost");
        var trial = spec with { Found = new FoundStore(nodes, new Dictionary<string, string>(), "") };
        return ConnectionResolver.Resolve(trial, context.DirectoryPath);
    }

    private Task<ProjectDatabase[]> SearchAsync(RunSpec resolved, CancellationToken cancel)
    {
        // Without --nodes, libpq's variables are probably meant for another server.
        var (user, password) = LoginIn(resolved.Found is null ? resolved : spec);
        var system = StoreSetup.Of(resolved).WithTime(context.Time).System;
        return new DatabaseSearch(system, all, context.Time).FindAsync(user, password is not null, cancel);
    }

    /// <param name="given">The options with all client settings that the user gave.</param>
    private RunSpec Completed(
        RunSpec given, ProjectDatabase database, NodeChoice? nodes, Entrance? entrance, List<string> notes)
    {
        var url = $"{database.Server.Scheme.Name}://USER:PASSWORD@{database.Members[0].Node.ShortName}";
        UsageException.ThrowIf(database.Failure is not null, TableLayout.Printable(
            $"found {database.Title}, but could not log in ({database.Failure}); give the login with --nodes {url}"));

        var login = database.Login;
        var settings = login?.SettingsIn(login.Database).Where(each => each.Value.Length > 0).ToDictionary() ?? [];
        var hasDatabase = settings.Concat(given.Get(Flags.ClientSetting))
            .Any(each => each.Key == RoutingClient.DatabaseSetting);
        UsageException.ThrowIf(database.Server.CatalogDatabase is not null && !hasDatabase, TableLayout.Printable(
            $"found {database.Title}, but no variable names a database; add --client-setting database=NAME"));
        if (entrance?.SentinelLogin is { Password: { } own })
        {
            settings[RespClient.SentinelPasswordSetting] = own;
        }

        var who = login?.User is { } user ? $"the user is {user}, and " : "";
        if (login is not null)
        {
            notes.Add("login: " + who + (login.Password is null ? $"{login.Source} needs no password" : $"the password is from {login.Source}"));
        }

        var inference = nodes is null ? "the harness found this login by itself" : "the harness found this database by itself";
        return spec.WithNotes([.. spec.Notes, .. notes.Select(TableLayout.Printable)]) with
        {
            Found = new FoundStore(nodes, settings, inference),
        };
    }

    private IEnumerable<string> Offers(ProjectDatabase database, List<ProjectDatabase> found)
    {
        foreach (var entrance in database.Entrances)
        {
            var remark = database.Failure is null ? "" : $" (add a login to the URL: {database.Failure})";
            yield return TableLayout.Printable($"  {database.Title}, {entrance.Words}{remark}:");
            yield return "    " + CommandFor(database, entrance, found);
        }
    }

    private string CommandFor(ProjectDatabase database, Entrance entrance, List<ProjectDatabase> found)
    {
        var command = spec.Said.With(Flags.Nodes, NodeChoice.Parse(database.UrlOf(entrance)));
        if (found.Count(each => each.Server == database.Server) > 1)
        {
            var members = database.Members.Select(each => each.Node.ShortName);
            command = command.With(Flags.Containers, string.Join(',', members));
        }

        return $"harness run {command}";
    }

    private static (string? User, string? Password) LoginIn(RunSpec options)
    {
        var described = options.Get(Flags.Strategy) is { Source.Path: not null } own ? own.Client.Settings : null;
        return (Setting("user"), Setting("password"));

        string? Setting(string name) =>
            options.Get(Flags.ClientSetting).GetValueOrDefault(name) ?? described?.GetValueOrDefault(name);
    }
}
