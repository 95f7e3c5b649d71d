using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Systems.External;

/// <summary>An external store, defined by a store description file.</summary>
/// <param name="file">The parsed store description.</param>
/// <param name="program">Overrides the node program named in the store description.</param>
internal sealed class ExternalSystem(SystemFile file, string? program = null) : SystemDescription
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public SystemFile File => file;

    /// <summary>
    /// The measured round trip to attached nodes. A probe may need a login, so this lengthens its time.
    /// </summary>
    public TimeSpan RoundTrip { get; init; }

    public override string Name => file.Name;

    public override string? SourceFile => file.Path;

    public override string? SourceText => file.Text;

    public override bool SourceIncludesFiles => file.IncludesFiles;

    public override bool HasSecrets => file.Secrets.Exist;

    public override bool HasInProcessClient => file.Client.Kind.IsInProcess;

    public override string Kind => file.About;

    public override SystemFacts Facts => new()
    {
        Title = file.Title, IsLinearizable = file.Promised.Has(Promise.Linearizable), Promises = file.Promised,
        HasLeader = file.Leader is not null, HidesStored = true, IsSharded = file.Sharded, Notes = file.Notes,
        HidesCatchUp = file.Start.Ready.OnlyConnects && MaxNodes > 0, ElectionTimeout = file.ElectionTimeout,
    };

    public override IReadOnlyList<Durability> DurabilityLevels => [.. Levels.Keys];

    public override int MaxNodes => file.Nodes.Max;

    public override int MinNodes => file.Nodes.Min;

    public override int DefaultNodes => file.Nodes.Default ?? Math.Clamp(base.DefaultNodes, MinNodes, MaxNodes);

    public override string? User => Start.User is { } name ? Values([]).Expand(name) : null;

    public override TimeSpan StartTimeout => TimeSpan.FromSeconds(Start.Timeout);

    public override TimeSpan StatusTimeout => ConnectionPolicy.LoginTravel(RoundTrip) + file switch
    {
        { ProbeTimeoutMs: { } millis } => TimeSpan.FromMilliseconds(millis),
        { Leader.Command.Count: > 0 } or { Start.Ready.Command.Count: > 0 } => ProbeTimeout,
        _ => base.StatusTimeout,
    };

    public override int? DefaultRate => file.DefaultRate;

    public override long? MaxFailoverNanos => file.MaxFailover * 1_000_000_000L;

    // The bundled postgres trusts its clients. Its file does not set "containers", because users' would inherit that.
    public override bool RunsInContainers =>
        file.Containers && file is not { Name: "postgres", Path: null, IsOfficialImage: false };

    public override bool NeedsBootstrap => Start.Bootstrap is not null;

    public override bool HasOnlyLateSetup => Start.Setup.Count > 0 && !Start.Setup.Any(step => step.BeforeReady);

    public override int SharedConnections => file.Client.Kind switch
    {
        { Multiplexes: false } => 0,
        { SeparatesWrites: true } => 2,
        _ => 1,
    };

    public override bool IsOneProgram => !HasHelperPrograms && Start.Sections.All(each => each.Files.Count == 0);

    public override bool HasHelperPrograms =>
        Start.Sections.Any(each => each.Prepare.Count > 0) || Start.Sidecars.Count > 0 || Start.Shell is not null;

    public override bool IsEmbedded => file.Client.IsEmbedded;

    public override bool NeedsNodes => file.Client.Kind.NeedsNodes;

    public override bool CanScan => file.Client.Kind.CanScan || file.Client.Scans;

    public override bool CanCompareAndSet => !file.Client.IsHttp || file.Client.Cas is not null;

    public override bool CanDelete => !file.Client.IsHttp || file.Client.Delete is not null;

    public override bool CanTransact => file.Client.Kind.CanTransact;

    public override bool ReadsReplicas => file.Client.ReadsReplicas;

    public override bool ReadsSingleNodes => file.Client.Kind.ReadsSingleNodes;

    public override bool PeersUseProxy => file.UsesReach && file.Texts.Any(Placeholders.SaysReach);

    public override string Program { get; } = program is not null ? file.Find(program) ?? program
        : new NodeValues(file, "", []).Command([file.Start.Program])[0];

    public override string? Image => file.Image;

    public override bool PullsImage => file.PullsImage;

    public override bool IsOfficialImage => file.IsOfficialImage;

    /// <summary>The client's settings that do not depend on the nodes, such as its login.</summary>
    public IReadOnlyDictionary<string, string> CommonClientSettings => file.Client.Settings
        .Where(each => Values([]).Covers([each.Value]))
        .ToDictionary(each => each.Key, each => Values([]).Expand(each.Value));

    public override IReadOnlyList<string> MorePorts => Placeholders.Ports(file.Texts);

    public override IReadOnlyList<string> ReachedPorts =>
    [
        .. Placeholders.Reached(file.Texts.Concat(Start.Setup.SelectMany(step => step.Texts)))
            .Intersect([NodePlace.ClientPort, .. MorePorts])
            .Prepend(MorePorts.Contains(NodePlace.PeerPort) ? NodePlace.PeerPort : NodePlace.ClientPort).Distinct(),
    ];

    /// <summary>
    /// The fault commands, keyed by fault name. If the store description has no <c>restart</c> commands, a restart runs
    /// the <c>stop</c> command and immediately undoes it.
    /// </summary>
    public override IReadOnlyDictionary<string, FaultSection> FaultCommands => file.Faults.UnionBy(
        file.Faults.Where(each => each.Key == FaultKinds.Stop.Name)
            .Select(stop => KeyValuePair.Create(FaultKinds.Restart.Name, stop.Value)),
        each => each.Key).ToDictionary();

    public override IReadOnlyDictionary<string, SettingSection> NamedSettings => file.Settings;

    public override IReadOnlyDictionary<string, IReadOnlyList<ActionStep>> Actions => file.Actions;

    /// <summary>
    /// The helper programs that nodes need. Every word in <c>start.shell</c> is treated as a possible program name.
    /// <c>echo</c> is added because it is the default command of <c>xargs</c>.
    /// </summary>
    public override IEnumerable<string> Tools =>
        Start.Sidecars.Values.Concat(Start.Sections.SelectMany(each => each.Prepare)).Select(command => command[0])
            .Concat(Start.Setup.Where(step => step.Inside).Select(step => step.Command[0]))
            .Concat(Start.Shell is { } line ? Regex.Split("sh echo " + line, @"[^\w.-]+") : [])
            .Where(word => word.Length > 0 && Values([]).Covers([word]))
            .Select(word => Values([]).Command([word])[0])
            .Where(path => Path.IsPathRooted(path) && System.IO.File.Exists(path));

    public override string? Missing
    {
        get
        {
            IEnumerable<Probe> probes = [Start.Ready, file.Leader ?? new(), .. Start.Setup];
            var ofStore = Start.Sidecars.Values.Concat(probes.Select(probe => probe.Command))
                .Concat(Start.Sections.SelectMany(each => each.Prepare)).SelectMany(command => command.Take(1));
            var install = file.Install is { } how ? $"; install it with: {how}" : "";
            return Lack(Program, install + "; or specify its path with --node-program")
                ?? ofStore.Select(needed => Lack(needed, install)).FirstOrDefault(lack => lack is not null)
                ?? Start.Requires.Where(IsAbsent).Select(needed => $"{needed} is missing{install}").FirstOrDefault()
                ?? Lack(file.Client.Program ?? "", "") ?? NodeUser.Missing(User) ?? UnreadableCertificate();
        }
    }

    private StartSection Start => file.Start;

    /// <summary>The levels of the description, or only memory if the client does not wait for the disk.</summary>
    private IReadOnlyDictionary<Durability, IReadOnlyList<string>> Levels =>
        !ClientCaveats(nodes: 1).Any(caveat => caveat.SkipsDisk) ? file.Levels
        : new Dictionary<Durability, IReadOnlyList<string>> { [Durability.Memory] = file.Levels.Values.First() };

    /// <inheritdoc cref="ClientKind.CaveatsOf"/>
    public IReadOnlyList<Caveat> ClientCaveats(int nodes) =>
        file.Client.Kind.CaveatsOf is { } find && Values([]).Covers(file.Client.Settings.Values)
            ? AsUsage(() => find(file.Client.Expand(Values([])), nodes).ToList()) : [];

    public override string Redact(string text) => file.Secrets.Redact(text);

    public override IReadOnlyList<string> RedactLogs(string directory) => file.Secrets.RedactLogs(directory);

    public override async Task<string?> VersionAsync(CancellationToken cancel)
    {
        var text = Start.Version.Count == 0 ? null : await TimeProvider.System.WithinAsync(
            ProbeTimeout, token => Probe.RunAsync([Program, .. Values([]).Expand(Start.Version)], token), cancel);
        return text?.Trim().Split('\n')[0].TrimEnd();
    }

    public override int Survives(int nodes, int dataElements) =>
        Math.Max(0, file.Tolerates.LastOrDefault(rule => nodes >= rule.MinNodes)?.Of(nodes) ?? 0);

    public override int StageOf(int node, int nodes) => Start.StageOf(Start.RoleOf(node, nodes));

    public override async Task<(SystemDescription System, string Version)?> IdentifyAsync(
        IReadOnlyList<string> addresses, string? printed, CancellationToken cancel)
    {
        var node = Values(NodePlace.Of(addresses));
        if (file.Version is not { } probe || !node.Covers(probe.Texts))
        {
            return null;
        }

        using var transport = new ProbeTransport(Security());
        var timeout = ProbeTimeout + ConnectionPolicy.LoginTravel(RoundTrip);
        var answer = await TimeProvider.System
            .WithinAsync(timeout, token => probe.AskAsync(transport, node, token), cancel);
        if ((answer?.Match ?? node.Expand(probe.Matches).Match(printed ?? "")) is not { Success: true } match)
        {
            return null;
        }

        var (renamed, version) = probe.Apply(file, match);
        return (new ExternalSystem(renamed, program) { RoundTrip = RoundTrip }, Redact(version));
    }

    public override SystemDescription WithProgram(string? other) =>
        other is null ? this : new ExternalSystem(file, other);

    public ExternalSystem WithRoundTrip(TimeSpan roundTrip) => new(file, program) { RoundTrip = roundTrip };

    public override SystemDescription WithClient(IReadOnlyDictionary<string, string> settings) =>
        settings.Count == 0 ? this : new ExternalSystem(file.WithClient(settings), program);

    public override IEnumerable<string> Arguments(NodeStart node) => Values(node).Expand(
    [
        .. Start.Arguments,
        .. node.IsInitial ? SectionsOf(node).SelectMany(each => each.InitialArguments) : [],
        .. SectionsOf(node).Skip(1).SelectMany(role => role.Arguments),
        .. Levels[node.Durability],
        .. node.Joins ? file.Members.Arguments : [],
        .. node.Bootstraps ? Start.Bootstrap!.Arguments : [],
    ]);

    public override NodeRecipe RecipeOf(NodeStart node)
    {
        var (values, sections) = (Values(node), SectionsOf(node));
        return new NodeRecipe
        {
            Environment = Merged(each => each.Environment),
            Files = Merged(each => each.Files!)!,
            Prepare = [.. sections.SelectMany(each => each.Prepare).Select(values.Command)],
            Shell = Start.Shell is { } line ? values.Expand(line) : null,
            Sidecars = Start.Sidecars.ToDictionary(each => each.Key, each => values.Command(each.Value)),
        };

        // A role's entries override those common to all nodes.
        Dictionary<string, string?> Merged(Func<NodeSection, IReadOnlyDictionary<string, string?>> entries) =>
            Enumerable.Reverse(sections).SelectMany(entries).DistinctBy(entry => entry.Key)
                .ToDictionary(entry => entry.Key, entry => entry.Value is null ? null : values.Expand(entry.Value));
    }

    public override async Task<(long Position, ProbeFailure? Failure)> PositionAsync(
        IReadOnlyList<NodePlace> places, int node, CancellationToken cancel)
    {
        if (Start.Bootstrap?.Position is not { } probe)
        {
            return (0, null);
        }

        using var transport = new ProbeTransport(null);
        var answer = await TimeProvider.System.WithinAsync(
            StartTimeout, token => probe.AskAsync(transport, Values(places, node), token), cancel);
        if (answer?.Match?.Groups[Placeholders.Found].Value is not { } found)
        {
            return (0, answer?.Failure ?? ProbeFailure.Late);
        }

        var isNumber = long.TryParse(found, CultureInfo.InvariantCulture, out var position);
        return (position, isNumber ? null : new ProbeFailure("the group 'found' did not capture an integer"));
    }

    public override async Task<string?> SetUpAsync(
        IReadOnlyList<NodePlace> places, bool beforeReady, CancellationToken cancel)
    {
        using var transport = new ProbeTransport(Security());
        foreach (var (number, step) in Start.Setup.Index().Where(each => each.Item.BeforeReady == beforeReady))
        {
            foreach (var node in step.NodesOf(Start, places.Count))
            {
                if (await AskUntilAsync(step, transport, Values(step.ViewOf(places), node), cancel) is { } last)
                {
                    return $"setup step {number + 1} did not succeed on n{node}"
                        + (last.IsFinal ? "" : $" within {Start.Timeout} s") + $": {last.Why}";
                }
            }
        }

        // Report a broken leader probe now. Otherwise it would fail in every sample, with no explanation of why there
        // is no leader.
        var asked = beforeReady || file.Leader is not { } leader || !Values(places).Covers(leader.Texts) ? null
            : await TimeProvider.System.WithinAsync(
                ProbeTimeout, token => leader.AskAsync(transport, Values(places), token), cancel);
        return asked?.Failure is { IsFinal: true } wrong ? "invalid leader probe: " + wrong.Why : null;
    }

    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null)
    {
        var ready = Start.Ready;
        if (file.Client.Kind.ReadyQuery is { } query && !Values(places).Covers(ready.Texts))
        {
            ready = new Probe { Query = query };
        }

        // The extra ports of attached nodes are unknown. Expanding the readiness probe throws if it uses one. The
        // leader probe is optional, so it is skipped in that case.
        _ = places.Count > 0 ? Values(places).Expand(ready.Texts) : null;
        return new ExternalProbe(
            ready, Values(places).Covers(file.Leader?.Texts ?? []) ? file.Leader : null,
            places.Index().ToDictionary(place => place.Item.Address, place => Values(places, place.Index)), Security())
        {
            NotReady = IsEmbedded ? new("no response to 'init' on standard output; flush the output after each response") : null,
        };
    }

    public override IKvClient Connect(
        KvClientOptions options, SystemSettings settings,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? further = null)
    {
        var values = Values(NodePlace.Of(options.Nodes), options.PinnedNode ?? 0);
        if (options.PinnedNode is { } node)
        {
            values.NarrowNodesTo(options.Nodes[node]);
        }

        var ports = MorePorts.ToDictionary(port => port, port => further?.GetValueOrDefault(port) ?? []);
        foreach (var (port, addresses) in ports)
        {
            values[Placeholders.All + port] = string.Join(',', addresses);
        }

        return AsUsage(() => file.Client.Kind.Connect(new ExternalClientOptions
        {
            Nodes = options.Nodes, Ports = ports, MaxInFlight = options.MaxInFlight, Seed = options.Seed,
            PinnedNode = options.PinnedNode, Peers = further?.GetValueOrDefault(NodePlace.ReachName) ?? [],
            Program = file.Client.Program is { } name ? file.Find(values.Expand(name)) ?? values.Expand(name) : null,
            Arguments = file.Client.ExpandArguments(values), Settings = file.Client.Expand(values),
            Directory = file.Here, Redact = Redact, Isolation = options.Isolation,
            RoundTrip = options.RoundTrip, MaxConnections = options.MaxConnections,
            IsAttached = further is not { Count: > 0 },
            Http = file.Client.ToApi(file.Variables), Aliases = [.. further?.Values ?? []],
            Leader = file.Client.WritesToLeader ? new ClientsLeaderProbe(this, options.Nodes, further) : null,
            MaxValueBytes = options.MaxValueBytes, IsIncomplete = value => RecordValue.IsIncomplete(value),
        }));
    }

    /// <summary>
    /// Returns the client's TLS configuration, which probes also use. Returns null if the client kind has no TLS
    /// settings.
    /// </summary>
    public ClientSecurity? Security() =>
        ClientSecurity.Settings.Except(file.Client.Kind.Settings).Any() ? null
        : AsUsage(() => new ClientSecurity(new ExternalClientOptions
        {
            Nodes = [], Seed = 0, Directory = file.Here, Settings = file.Client.Expand(Values([]), "tls"),
        }, canNegotiate: true));

    private bool IsAbsent(string needed) =>
        Values([]).Command([needed]) is [var path] && !(Path.IsPathRooted(path) && Path.Exists(path));

    private string? UnreadableCertificate()
    {
        try
        {
            _ = Security();
            return null;
        }
        catch (UsageException e)
        {
            return e.Message;
        }
    }

    private T AsUsage<T>(Func<T> make)
    {
        try
        {
            return make();
        }
        catch (ExternalClientException e)
        {
            throw new UsageException(Redact(e.Message));
        }
    }

    /// <summary>
    /// Explains why a program cannot be started. Returns null if it can, or if its name depends on per-node
    /// placeholders.
    /// </summary>
    private string? Lack(string needed, string advice)
    {
        needed = needed.Replace("{here}", file.Here, StringComparison.Ordinal);
        if (needed.Length == 0 || needed.Contains('{', StringComparison.Ordinal)
            || file.Find(needed, Program) is not null)
        {
            return null;
        }

        var (path, isPath) = (Path.GetFullPath(needed, file.Here), needed.Contains('/', StringComparison.Ordinal));
        return (isPath || file.Path is not null) && !OperatingSystem.IsWindows() && System.IO.File.Exists(path)
            ? $"{path} is not executable; fix it with: chmod +x {ShellWord.Quote(path)}"
            : $"there is no program '{needed}' {(isPath ? "that can be started" : "on the PATH")}{advice}";
    }

    /// <summary>
    /// Retries a probe until it succeeds or times out. Returns null on success, otherwise the last failure.
    /// </summary>
    private async Task<ProbeFailure?> AskUntilAsync(
        Probe probe, ProbeTransport transport, NodeValues node, CancellationToken cancel)
    {
        var (time, last) = (TimeProvider.System, ProbeFailure.Late);
        for (var begun = time.GetTimestamp(); !last.IsFinal && time.GetElapsedTime(begun) < StartTimeout;)
        {
            // Interrupting a command or a query may leave the cluster half configured.
            var timeout = probe.Command.Count > 0 || probe.Query is not null ? StartTimeout : ProbeTimeout;
            var answer = await time.WithinAsync(timeout, token => probe.AskAsync(transport, node, token), cancel);
            if (answer is { IsYes: true })
            {
                return null;
            }

            last = answer?.Failure ?? last;
            await Task.Delay(Pause, cancel);
        }

        return last;
    }

    private NodeSection[] SectionsOf(NodeStart node) =>
        Start.Roles.GetValueOrDefault(Start.RoleOf(node.Node, node.Places.Count)) is { } role ? [Start, role] : [Start];

    public NodeValues Values(IReadOnlyList<NodePlace> places, int node = 0) => new(file, Program, places, node);

    private NodeValues Values(NodeStart node) =>
        new(file, Program, node.Places, node.Node, node.DataDirectory, node.Seed);
}
