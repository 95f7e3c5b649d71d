using Testbed.Clients;
using Testbed.Clients.Urls;
using Testbed.Faults;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Redaction;
using Testbed.Harness.Stores.Syntax;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Planning;

/// <summary>
/// Derives the store, the addresses and the client's settings from a URL, YCSB's properties and
/// <c>--client-setting</c>. Only the user's own options are saved, so a rerun derives them again.
/// </summary>
internal static class ConnectionResolver
{
    /// <summary>Returns the spec with the derived values. It may be applied again to its own result.</summary>
    public static RunSpec Resolve(RunSpec spec, string directory)
    {
        spec = WorkloadChoice.WithPropertyFiles(spec, directory);
        var nodes = spec.Found?.Nodes ?? spec.Said.Get(Flags.Nodes);
        if (nodes?.Url is not null && spec.Get(Flags.Cluster) != ClusterKind.Attach)
        {
            ThrowIf(spec.IsMeant(Flags.Cluster), "a URL in --nodes names a running store; omit --cluster", Flags.Cluster);
            spec = spec.Derive(Flags.Cluster, ClusterKind.Attach);
        }

        // A property file alone must never make the harness contact a server.
        if (spec.Get(Flags.Cluster) != ClusterKind.Attach)
        {
            return WithSettings(spec, [], null, null, directory);
        }

        try
        {
            return Attach(spec, nodes, directory);
        }
        catch (FormatException e)
        {
            throw new UsageException(e.Message, Flags.Nodes);
        }
    }

    private static RunSpec Attach(RunSpec spec, NodeChoice? nodes, string directory)
    {
        var named = spec.Said.Get(Flags.Strategy);
        nodes = nodes?.For(named.Client.Kind?.Server?.Scheme is { IsSql: true } scheme ? scheme : null);
        spec = WithStore(spec, nodes?.Url);
        var login = LoginOf(spec, needsServer: nodes is null, directory);
        List<string> used = [.. login?.SettingProperties ?? []];
        if (nodes is null && login is not null)
        {
            nodes = login.Server();
            spec = WithStore(spec, nodes.Url);
            used.AddRange(login.ServerProperties);
        }

        var spoken = spec.Get(Flags.Strategy).Client.Kind?.Server?.Scheme;
        var variables = spoken is { ReadsLibpqVariables: true } ? LibpqVariables.OfProcess : null;
        if (nodes is null && variables is { NamesHost: true })
        {
            nodes = NodeChoice.Parse($"{spoken?.Name}://");
        }

        if (nodes is { Url: not null } or { Addresses.Count: > 0 })
        {
            nodes = nodes.At(variables?.Complete(nodes.Addresses) ?? nodes.Addresses);
            spec = spec.Derive(Flags.Nodes, WithPorts(nodes, spec.Get(Flags.Strategy)));
        }

        var settings = ClusterState.LoginAt(spec.Get(Flags.Nodes)?.Addresses ?? [])
            .IntersectBy(spec.Get(Flags.Strategy).Client.KnownSettings, setting => setting.Key)
            .ExceptBy(spec.Get(Flags.Strategy).Client.Settings.Keys, setting => setting.Key)
            .Concat(login?.SettingsBeside(nodes?.Url) ?? []);
        spec = WithSettings(spec.Derive(WorkloadChoice.OfLogin, used), settings, nodes?.Url, variables, directory);
        string?[] notes = [.. nodes?.Url?.Notes ?? [], variables?.Note];
        return spec.WithNotes([.. spec.Notes.Union(notes.OfType<string>())]);
    }

    private static RunSpec WithStore(RunSpec spec, StoreUrl? url)
    {
        if (url is null || Speaks(spec.Get(Flags.Strategy), url.Scheme))
        {
            return spec;
        }

        ThrowIf(spec.IsMeant(Flags.Strategy),
            $"the URL is for {url.Scheme.Title}, but {spec.Get(Flags.Strategy).Name} has another client; omit --system",
            Flags.Strategy, Flags.Nodes);
        return spec.Derive(Flags.Strategy, KnownSystems.Of(url.Scheme.Store));
    }

    private static bool Speaks(SystemDescription system, UrlScheme scheme) =>
        system.Client.Kind?.Server?.Scheme == scheme;

    /// <summary>Returns the YCSB binding whose properties apply to the store, or null if there is none.</summary>
    private static YcsbLogin? LoginOf(RunSpec spec, bool needsServer, string directory)
    {
        var acceptsAny = needsServer && !spec.IsMeant(Flags.Strategy);
        var logins = YcsbLogin.AllIn(WorkloadChoice.AllProperties(spec, directory))
            .Where(login => login.NamesServer || !needsServer)
            .Where(login => acceptsAny || login.Schemes.Any(scheme => Speaks(spec.Get(Flags.Strategy), scheme)))
            .ToList();
        ThrowIf(logins.Count > 1,
            $"the properties have several logins ({string.Join(", ", logins.Select(login => login.Prefix + ".*"))}); "
            + (acceptsAny ? "choose a store with --system" : "keep only one"), Flags.Workload, Flags.Properties);
        return logins.FirstOrDefault();
    }

    private static NodeChoice WithPorts(NodeChoice nodes, SystemDescription system)
    {
        var port = system.Client.DefaultPort;
        if (nodes.Url is { } url)
        {
            port ??= ExternalSystems.Find(url.Scheme.Store)!.Client.DefaultPort;
        }

        var bare = nodes.Addresses.FirstOrDefault(host => !Forms.IsAddress(host));
        ThrowIf(bare is not null && port is null,
            $"--nodes: '{bare}' has no port, and {system.Name} has no usual one; use host:port", Flags.Nodes);
        var addresses = nodes.Addresses.Select(host => Forms.IsAddress(host) ? host : $"{host}:{port}");
        return (NodeChoice)Flags.Nodes.Read(string.Join(',', addresses), "");
    }

    /// <summary>
    /// Merges the settings: the URL overrides a container's or YCSB's login, and the option overrides all. libpq's
    /// variables fill in what neither these nor the description give, and then its default files do.
    /// </summary>
    private static RunSpec WithSettings(
        RunSpec spec, IEnumerable<KeyValuePair<string, string>> login, StoreUrl? url, LibpqVariables? variables,
        string directory)
    {
        var system = spec.Get(Flags.Strategy);
        var client = system.Client;
        var known = client.KnownSettings;
        var store = NodeChoice.InferredTitle(spec) ?? system.Name;
        Dictionary<string, string> settings = [];
        var found = spec.Found?.Settings.ToList() ?? [];
        var given = found.Concat(login).Concat(url?.Settings.AsEnumerable() ?? [])
            .Concat(spec.Said.Get(Flags.ClientSetting));
        foreach (var (name, value) in given)
        {
            var setting = known.FirstOrDefault(each => JsonPart.Plain(each) == JsonPart.Plain(name));
            ThrowIf(setting is null, $"the client of {store} has no setting '{name}'{Advice(name, known)}",
                Flags.ClientSetting);
            settings[setting!] = value;
        }

        Dictionary<string, string> described = [];
        foreach (var (name, value) in client.Settings)
        {
            described[known.FirstOrDefault(each => JsonPart.Plain(each) == JsonPart.Plain(name)) ?? name] = value;
        }

        foreach (var (name, value) in variables?.SettingsBeside(Over(described, settings)) ?? [])
        {
            settings[name] = value;
        }

        // A container's text must not be able to refer to the variables of this machine.
        settings = settings.ToDictionary(
            each => each.Key, each => found.Contains(each) ? each.Value : ValueOf(each.Key, each.Value, directory));
        if (url is { Scheme.PrefersTls: true } && !ClientSecurity.DecideTls(Over(described, settings)))
        {
            settings["tls"] = "prefer";
        }

        if (variables is not null)
        {
            var files = new LibpqFiles(variables.Directory, IsOwn).SettingsBeside(Over(described, settings));
            settings = Over(settings, files);
            string[] notes = files.Count == 0 ? [] : ["libpq's default files apply: " + string.Join(", ", files.Values)];
            spec = spec.WithNotes([.. spec.Notes.Union(notes)]);
        }

        // libpq and MySQL's tools check the issuer whenever they are given an authority.
        var checksNothing = settings.TryGetValue("tls_verify", out var verify)
            ? verify == "none" : settings.GetValueOrDefault("tls") == "prefer";
        if ((url is { Scheme.PrefersTls: true } || variables is not null) && checksNothing && !IsOwn("tls_verify")
            && settings.GetValueOrDefault("tls_ca") is [_, ..])
        {
            settings["tls_verify"] = "ca";
        }

        return settings.Count == 0 ? spec : spec.Derive(Flags.ClientSetting, settings);

        bool IsOwn(string name) => (described.ContainsKey(name) && !settings.ContainsKey(name))
            || spec.Said.Get(Flags.ClientSetting).Any(each => JsonPart.Plain(each.Key) == JsonPart.Plain(name));
    }

    private static Dictionary<string, string> Over(
        Dictionary<string, string> below, Dictionary<string, string> above) =>
        above.UnionBy(below, each => each.Key).ToDictionary();

    private static string ValueOf(string setting, string text, string directory)
    {
        var value = Passwords.Expand(text);
        ThrowIf(setting == ExternalClientOptions.ReplicaReadsSetting && !bool.TryParse(value, out _),
            $"the client setting '{setting}' must be true or false", Flags.ClientSetting);
        var isFile = setting is "tls_ca" or "tls_cert" or "tls_key" && value is not ("" or ClientSecurity.SystemAuthorities);
        return isFile ? Path.Combine(directory, value) : value;
    }

    private static string Advice(string name, IReadOnlyList<string> known)
    {
        if (known.Count == 0)
        {
            return "; omit --client-setting";
        }

        return Suggestions.Hint(name, known) is [_, ..] hint ? hint : "; use one of " + string.Join(", ", known);
    }
}
