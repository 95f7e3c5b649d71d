using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;

namespace Testbed.Harness.Planning;

/// <summary>
/// Completes the options from the containers of <c>--compose</c>, <c>--containers</c> or <c>--service</c>: the database
/// and its entrance if <c>--nodes</c> is missing, and the login if <c>--nodes</c> names containers but no password. It
/// first waits for containers that are still starting.
/// </summary>
internal sealed class ProjectResolver(RunSpec spec, IReadOnlyList<NamedContainer> all, RunContext context)
{
    /// <summary>Only reads. Throws <see cref="UsageException"/> with a command for each choice if in doubt.</summary>
    public static async Task<RunSpec> CompleteAsync(RunSpec spec, RunContext context, CancellationToken cancel)
    {
        var mayAttach = !spec.IsMeant(Flags.Cluster) || spec.Get(Flags.Cluster) == ClusterKind.Attach;
        var isOwnStore = spec.IsMeant(Flags.Strategy) && spec.Get(Flags.Strategy).Client.Kind?.Server is null;
        if (Placement.ContainersIn(spec) is not { } choice || context.PlatformOf(choice) is not { } platform
            || !mayAttach || isOwnStore)
        {
            return spec;
        }

        // A property file or libpq's variables may name the server, too.
        var given = spec.Has(Flags.Nodes) || spec.Get(Flags.Cluster) == ClusterKind.Attach
            ? ConnectionResolver.Resolve(spec, context.DirectoryPath) : spec;
        var needsStore = !given.Has(Flags.Nodes) && Flags.OfUserContainers.Any(spec.IsMeant);
        var hasServers = given.Get(Flags.Nodes) is { Addresses.Count: > 0 }
            && given.Get(Flags.Strategy).Client.Kind?.Server is not null;
        if (!needsStore && !hasServers)
        {
            return spec;
        }

        var wait = new StartWait(context.Time, context.Say);
        while (true)
        {
            var all = await platform.ListAsync(choice, spec.Get(Flags.NodeAccess), cancel);
            var resolver = new ProjectResolver(spec, all, context);
            var found = await (needsStore ? resolver.SearchAllAsync(cancel) : resolver.SearchNamedAsync(given, cancel));
            if (!await wait.PausesAsync(resolver.LatecomersAmong(found, needsStore), cancel))
            {
                return needsStore ? resolver.WithStore(found) : await resolver.WithLoginAsync(given, found);
            }
        }
    }

    private IEnumerable<Latecomer> LatecomersAmong(List<ProjectDatabase> found, bool needsStore)
    {
        var servers = found.SelectMany(database => database.Members.Concat(database.Routers))
            .Where(each => each.Failure is { Gap: not Gap.LoginRefused })
            .Select(each => new Latecomer(all.First(container => container.Id == each.Node.Id), each.Trouble!));

        // A proxy beside a single server is likely one for the web.
        var proxies = found.Where(database => needsStore && database is { Members.Count: > 1, Proxies.Count: 0 })
            .SelectMany(database => database.SilentProxies).Select(each => new Latecomer(each, "leads to no server yet"));
        var areChosen = all.Any(each => each.IsChosen);
        var absent = StartWait.WithoutServer(all).Where(each => each.Container.IsChosen || !areChosen);
        return [.. servers, .. proxies, .. absent.Where(each => each.Container.GivenPort is null)];
    }

    private async Task<List<ProjectDatabase>> SearchAllAsync(CancellationToken cancel)
    {
        var areChosen = all.Any(each => each.IsChosen);
        var kinds = ClientKind.BuiltIn.Where(kind => kind.Server is { } server
            && all.Any(each => (each.IsChosen || !areChosen) && each.Runs(server.Programs))
            && (!spec.IsMeant(Flags.Strategy) || spec.Get(Flags.Strategy).Client.Kind == kind)).ToList();
        if (kinds.Count > 1)
        {
            var keepers = await DatabaseSearch.StateKeepersAsync(all);
            kinds.RemoveAll(kind => kind.Server!.Programs.Any(keepers.Contains));
        }

        // A setting that only some of the clients have chooses among them.
        var settings = spec.Get(Flags.ClientSetting).Keys;
        var fitting = kinds.FindAll(kind => settings.All(kind.Settings.Contains));
        var byKind = await Task.WhenAll((fitting.Count > 0 ? fitting : kinds)
            .Select(kind => SearchAsync(Trial(kind), [], needsEntrances: true, cancel)));
        return [.. byKind.SelectMany(each => each)];
    }

    /// <summary>Asks the kind of server that <c>--nodes</c> names, if they may lack a login or be starting.</summary>
    private async Task<List<ProjectDatabase>> SearchNamedAsync(RunSpec given, CancellationToken cancel)
    {
        if (await MayNeedLoginAsync(given))
        {
            return await SearchAsync(given, [], needsEntrances: true, cancel);
        }

        var mayBeStarting = all.Any(each => each.Age < StartWait.Limit);
        var addresses = given.Get(Flags.Nodes)!.Addresses;
        return mayBeStarting ? await SearchAsync(given, addresses, needsEntrances: false, cancel) : [];
    }

    private async Task<bool> MayNeedLoginAsync(RunSpec given)
    {
        var addresses = given.Get(Flags.Nodes)!.Addresses;
        return LoginIn(given).Password is null
            && !(await Task.WhenAll(addresses.Select(new ContainerNames(all).IsInProjectAsync))).Contains(false);
    }

    private RunSpec WithStore(List<ProjectDatabase> found)
    {
        var absent = StartWait.WithoutServer(all).Select(each => $"{each.Container.ShortName} {each.Why}").ToList();
        var remedy = absent.Count == 0 ? "give its URL in --nodes, and its containers in --containers NAME:PORT,..."
            : TableLayout.Printable($"{absent[0]}, so repeat the command when it is ready");
        UsageException.ThrowIf(found.Count == 0,
            $"none of the containers runs a database that the harness knows; {remedy}", Flags.Compose, Flags.Service);

        var service = ServiceEntry.In(all);
        found = service?.Entry!.Narrow(found, all) ?? found;
        var advice = new ProjectAdvice(spec.Said, found, all);
        var meant = ProjectDatabase.WithoutCaches(found);
        var caches = found.Except(meant).ToList();
        var whyLeft = "is in no application's environment";
        var testsFailovers = service is null && (spec.Get(Flags.Failovers) > 0 || spec.Has(Flags.Trigger));
        if (testsFailovers && meant.FindAll(each => each.Members.Count > 1) is [{ IsSettled: true } replicated])
        {
            meant = [replicated];
            whyLeft = "has no replica that could take over";
        }
        else if (meant.TrueForAll(each => each.IsSettled) && meant.FindAll(each => each.Named.Count > 0) is [var used])
        {
            meant = [used];
        }

        if (meant is [{ IsSettled: false } open])
        {
            string[] policy = service is not null && open.Unready?.Failure is { Gap: Gap.Unreachable }
                ? ["a NetworkPolicy must admit the relay Pod, whose label is app.kubernetes.io/managed-by=testbed"] : [];
            throw Refusal(["found " + advice.Explain(open), .. policy], found);
        }

        if (service is not null && meant.TrueForAll(each => each.Named.Count == 0))
        {
            var why = $"the Service {service.Name} does not always lead to a primary; name the one to which your application writes, or bypass it:";
            throw Refusal(advice.Offers().Prepend(why), found);
        }

        if (meant is not [{ Entrances: [var entrance] } database])
        {
            var what = meant.Count > 1 ? "several databases" : "several ways into the database";
            throw Refusal(advice.Offers().Prepend($"the containers have {what}; choose one:"), found);
        }

        List<string> notes = [$"found {database.Title}; the load goes {entrance.Words}"];
        notes.AddRange(NotesOnEntrance(database, entrance));
        if (database.Assistants.Count > 0)
        {
            var names = string.Join(", ", database.Assistants.Select(each => each.Node.ShortName));
            notes.Add($"no data is stored in {names}, so the run tests only the other servers");
        }

        if (database.Sentinels is { } sentinels && service is null
            && !entrance.Addresses.SequenceEqual(sentinels.Addresses))
        {
            notes.Add($"to follow the Sentinels instead: {advice.CommandFor(database, sentinels)}");
        }

        notes.AddRange(absent.Select(line => $"WARNING: {line}, and is left out"));
        foreach (var rest in found.Except(meant))
        {
            var why = caches.Contains(rest) ? "seems to be a cache" : whyLeft;
            var offer = advice.Suits(rest) ? $"; to test it instead: {advice.CommandFor(rest, rest.Entrances[0])}" : "";
            notes.Add($"{rest.Title} {why}{offer}");
        }

        var nodes = NodeChoice.Parse(database.UrlOf(entrance));
        var completed = Completed(spec, database, nodes, entrance, notes);

        // The survey of the run cannot rule out that a server which names no cluster is another node.
        var hasDoubtful = found.Except(meant)
            .Any(rest => rest.Server == database.Server && rest.Members.Any(each => each.Group is null));
        if (hasDoubtful && service is null)
        {
            return completed.With(Flags.Containers, advice.ContainersOf(database));
        }

        return completed;
    }

    /// <summary>Says which other ways into the database the load does not take, and why.</summary>
    private List<string> NotesOnEntrance(ProjectDatabase database, Entrance entrance)
    {
        List<string> notes = entrance.Application is null ? [.. database.Unused] : [];
        if (database.Unconfirmed is { } other && (entrance.IsDirect || entrance.Application is null))
        {
            notes.Add($"WARNING: {other.Source} names {other.Addresses[0]}, which was not seen to lead to the primary; "
                + "to test through it, give its URL in --nodes");
        }
        else if (entrance is { IsDirect: true, Application: not null }
            && all.FirstOrDefault(each => each.IsProxy) is { } idle)
        {
            notes.Add($"the load bypasses {idle.ShortName}; to test through it, give its URL in --nodes");
        }
        else if (database is { Proxies.Count: 0, ProxyOfFixedPorts: { } forwarder })
        {
            notes.Add($"{forwarder} has a port for each node, but none that follows the primary, so the load bypasses it");
        }
        else if (database is { Proxies.Count: 0, Routers.Count: 0, Named.Count: 0 }
            && all.FirstOrDefault(each => each.IsProxy) is { } proxy)
        {
            notes.Add($"no port of {proxy.ShortName} was seen to lead to the primary with this login; to test through it, "
                + "give its URL in --nodes");
        }

        return notes;
    }

    /// <summary>Adds the files that could not be read, since one of them may have had the answer.</summary>
    private UsageException Refusal(IEnumerable<string> lines, List<ProjectDatabase> found)
    {
        var locked = found.Where(each => each.Refusal is not null).SelectMany(each => each.Members).ToList();
        var files = all.SelectMany(
            each => each.UnreadFiles(withMissing: locked.Exists(member => member.Node.Id == each.Id)));
        return new UsageException(string.Join('\n', lines.Concat(files.Select(TableLayout.Printable))));
    }

    private async Task<RunSpec> WithLoginAsync(RunSpec given, List<ProjectDatabase> found)
    {
        if (!await MayNeedLoginAsync(given))
        {
            return spec;
        }

        var names = new ContainerNames(all);
        var address = given.Get(Flags.Nodes)!.Addresses[0];
        var named = names.At(address).FirstOrDefault();
        var database = found.Find(each => each.Members.Concat(each.Routers).Any(member => member.Node.Id == named?.Id)
            || each.Fronts.Concat(each.Named).Select(front => front.Addresses[0])
                .Any(front => front == address || names.At(front).Exists(container => container == named)));
        database ??= found is [var only] ? only : null;

        // The run itself reports a login that is missing or refused.
        var entrance = named is { IsSentinel: true } ? database?.Sentinels
            : database?.Named.FirstOrDefault(each => each.Addresses.SequenceEqual(given.Get(Flags.Nodes)!.Addresses));
        if (database is not { Refusal: null } || (entrance?.Login ?? database.Login) is not { } login
            || login is { User: null, Password: null })
        {
            return spec;
        }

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

    private async Task<List<ProjectDatabase>> SearchAsync(
        RunSpec resolved, IReadOnlyList<string> addresses, bool needsEntrances, CancellationToken cancel)
    {
        // Without --nodes, libpq's variables are probably meant for another server.
        var (user, password) = LoginIn(resolved.Found is null ? resolved : spec);
        var system = StoreSetup.Of(resolved).In(context.Time, context.Servers).System;
        var search = new DatabaseSearch(system, all, user, password is not null, context.Time);
        var databases = await search.FindAsync(addresses, cancel);
        return needsEntrances ? [.. await search.WithEntrancesAsync(databases, cancel)] : databases;
    }

    /// <param name="given">The options with all client settings that the user gave.</param>
    private RunSpec Completed(
        RunSpec given, ProjectDatabase database, NodeChoice? nodes, Entrance? entrance, List<string> notes)
    {
        var login = entrance?.Login ?? database.Login;
        var own = login?.SettingsIn(login.Database).Where(each => each.Value.Length > 0) ?? [];
        var settings = own.UnionBy(entrance?.Application?.Settings.AsEnumerable() ?? [], each => each.Key)
            .ToDictionary();
        var hasDatabase = settings.Concat(given.Get(Flags.ClientSetting))
            .Any(each => each.Key == RoutingClient.DatabaseSetting);
        UsageException.ThrowIf(database.Server.CatalogDatabase is not null && !hasDatabase, TableLayout.Printable(
            $"found {database.Title}, but no variable names a database; add --client-setting database=NAME"));
        if (entrance?.SentinelLogin is { Password: { } password } && database.Server.Sentinels is { } names)
        {
            settings[names.Password] = password;
        }

        var used = given.Get(Flags.ClientSetting).GetValueOrDefault(RoutingClient.DatabaseSetting) ?? login?.Database;
        if (entrance?.Application?.Login?.Database is { } named && used is not null && used != named)
        {
            notes.Add($"the load uses the database {used}, not the application's {named}; --client-setting database=NAME changes that");
        }

        var who = login?.User is { } user ? $"the user is {user}, and " : "";
        if (login is not null)
        {
            notes.Add("login: " + who + (login.Password is null ? $"{login.Source} needs no password" : $"the password is from {login.Source}"));
        }

        notes.AddRange(all.SelectMany(each => each.UnreadFiles(withMissing: false)).Select(line => "WARNING: " + line));
        var inference = nodes is null ? "the harness found this login by itself" : "the harness found this database by itself";
        return spec.WithNotes([.. spec.Notes, .. notes.Select(TableLayout.Printable)]) with
        {
            Found = new FoundStore(nodes, settings, inference),
        };
    }

    private static (string? User, string? Password) LoginIn(RunSpec options)
    {
        var described = options.Get(Flags.Strategy) is { Source.Path: not null } own ? own.Client.Settings : null;
        return (Setting("user"), Setting("password"));

        string? Setting(string name) =>
            options.Get(Flags.ClientSetting).GetValueOrDefault(name) ?? described?.GetValueOrDefault(name);
    }
}
