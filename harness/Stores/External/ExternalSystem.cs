using Testbed.Checker;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores.Syntax;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Stores.External;

/// <summary>An external store, defined by a store description file.</summary>
/// <param name="file">The parsed store description.</param>
/// <param name="program">Overrides the node program named in the store description.</param>
internal sealed class ExternalSystem(SystemFile file, string? program = null) : SystemDescription
{
    private static readonly TimeSpan ActionTimeout = TimeSpan.FromSeconds(5);

    private SystemFile? _withOwnLogin;

    public override SystemFile File { get; } = file with
    {
        Program = program is not null ? file.Find(program) ?? program
            : new NodeValues(file, "", []).Command([file.Start.Program])[0],
        Client = file.Build?.ClientBeside(program) is { } built ? file.Client with { Program = built } : file.Client,
    };

    public override string? ProgramWithClient => File.Build?.ClientBeside(program) is null ? null : program;

    public override NodeLauncher Launcher => field ??= new DescribedLauncher(File);

    public override SystemClient Client => field ??= DescribedClient.Of(this);

    public override string Name => File.Name;

    public override string Kind => File.About;

    public override SystemFacts Facts => new()
    {
        Title = File.Title, IsLinearizable = File.Promised.Has(Promise.Linearizable), Promises = File.Promised,
        HasLeader = File.Leader is not null, HidesStored = true, IsSharded = File.Sharded, Notes = File.Notes,
        HidesCatchUp = File.Start.Ready.OnlyConnects && MaxNodes > 0, ElectionTimeout = File.ElectionTimeout,
    };

    // A user's description may put any store behind a known protocol.
    public override bool CommitsAlone => Source.Path is null && File.Client.Kind.Server is { CommitsAlone: true };

    public override IReadOnlyList<Durability> DurabilityLevels => [.. File.UsableLevels.Keys];

    public override int MaxNodes => File.Nodes.Max;

    public override int MinNodes => File.Nodes.Min;

    public override int DefaultNodes => File.Nodes.Default ?? Math.Clamp(base.DefaultNodes, MinNodes, MaxNodes);

    public override TimeSpan StatusTimeout => ConnectionPolicy.LoginTravel(RoundTrip) + File switch
    {
        { ProbeTimeoutMs: { } millis } => TimeSpan.FromMilliseconds(millis),
        { Leader.Command.Count: > 0 } or { Start.Ready.Command.Count: > 0 } => DescribedLauncher.ProbeTimeout,
        _ => base.StatusTimeout,
    };

    public override int? DefaultRate => File.DefaultRate;

    public override long? MaxFailoverNanos => File.MaxFailover * 1_000_000_000L;

    public override bool CanReadmit => File.Members is not { Add: null, Join: null };

    public override IEnumerable<string> Actions => File.Actions.Keys;

    public override int Survives(int nodes, int dataElements) =>
        Math.Max(0, File.Tolerates.LastOrDefault(rule => nodes >= rule.MinNodes)?.Of(nodes) ?? 0);

    public override bool RolesSurvive(IReadOnlyCollection<int> lost, int nodes) => File.Start.RolesSurvive(lost, nodes);

    public override async Task<(SystemDescription System, string Version)?> IdentifyAsync(
        IReadOnlyList<string> addresses, string? printed, CancellationToken cancel)
    {
        var node = File.Values(NodePlace.Of(addresses));
        if (File.Version is not { } probe || !node.Covers(probe.Texts))
        {
            return null;
        }

        using var transport = new ProbeTransport(File.Security());
        var timeout = DescribedLauncher.ProbeTimeout + ConnectionPolicy.LoginTravel(RoundTrip);
        var answer = await File.Time
            .WithinAsync(timeout, token => probe.AskAsync(transport, node, token), cancel);
        if ((answer?.Match ?? node.Expand(probe.Matches).Match(printed ?? "")) is not { Success: true } match)
        {
            return null;
        }

        var (renamed, version) = probe.Apply(File, match);
        return (new ExternalSystem(renamed, program) { RoundTrip = RoundTrip }, Redact(version));
    }

    public override SystemDescription WithProgram(string? other) =>
        other is null ? this : new ExternalSystem(File, other);

    public override SystemDescription WithRoundTrip(TimeSpan roundTrip) =>
        new ExternalSystem(File, program) { RoundTrip = roundTrip };

    public override SystemDescription In(TimeProvider time, IServerAccess? servers) =>
        time == File.Time && servers is null
        ? this : new ExternalSystem(File with { Time = time, Servers = servers }, program) { RoundTrip = RoundTrip };

    public override SystemDescription Reaching(Func<string, string> announced) =>
        new ExternalSystem(File with { ReachAnnounced = announced }, program) { RoundTrip = RoundTrip };

    public override SystemDescription WithClient(IReadOnlyDictionary<string, string> settings) =>
        settings.Count == 0 ? this : new ExternalSystem(File.WithClient(settings), program);

    public override SystemDescription WithLogin(string? directory = null)
    {
        var secured = directory is null ? _withOwnLogin ??= Logins.AddTo(File) : Logins.AddTo(File, directory);
        return ReferenceEquals(secured, File) ? this : new ExternalSystem(secured, program);
    }

    public override SystemDescription WithImage(string image) =>
        new ExternalSystem(File with { Image = image, PullsImage = true });

    public override SystemDescription WithRoles()
    {
        if (File.Client.Kind.Server is not { PollsDescription: true } server || File.Leader is { AsksClient: true })
        {
            return this;
        }

        // A user's description keeps its probes, or their absence.
        if (File.Path is not null && (File.Leader is not null || !server.LacksLeaderProbe))
        {
            return this;
        }

        // Plain text over TCP has no error status, so such a probe would take any error for a replica's answer.
        var fallback = File.Leader is { Send: null } ? File.Leader : null;
        var leader = new LeaderProbe { AsksClient = true, Fallback = fallback };
        return new ExternalSystem(File with { Leader = leader }) { RoundTrip = RoundTrip };
    }

    public override SystemDescription WithWriters(WriterLayout writers, IReadOnlyList<string> addresses)
    {
        var found = File with { Sharded = File.Sharded || writers == WriterLayout.Sharded };
        if (writers == WriterLayout.Forwarded && !CanAskRoles(addresses))
        {
            found = found with { Leader = new LeaderProbe { AsksClient = true } };
        }

        return new ExternalSystem(found) { RoundTrip = RoundTrip };
    }

    public override bool CanAskRoles(IReadOnlyList<string> addresses) =>
        File.Leader is { } probe && File.Values(NodePlace.Of(addresses)).Covers(probe.Texts);

    public override async Task<(bool IsDone, string Text)> ActAsync(
        string action, IReadOnlyList<NodePlace> places, int node, TimeProvider time, CancellationToken cancel)
    {
        var values = File.Values(places, node);
        using var transport = new ProbeTransport(File.Security());
        foreach (var step in File.Actions[action])
        {
            var answer = await time
                .WithinAsync(ActionTimeout, token => step.AskAsync(transport, values, token), cancel);
            if (answer is not null && step.IsAlreadyDone(answer, values))
            {
                return (true, "the node reported that the action is already done or in progress");
            }

            if (answer?.Match is not { } match)
            {
                return (false, answer?.Failure?.Why ?? "the request timed out");
            }

            if (match.Groups[Placeholders.Found] is { Success: true } found)
            {
                values[Placeholders.Found] = found.Value;
            }
        }

        return (true, "the node returned the expected response");
    }

    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null)
    {
        var ready = File.Start.Ready;
        if (File.Client.Kind.ReadyQuery is { } query && !File.Values(places).Covers(ready.Texts))
        {
            ready = new Probe { Query = query };
        }

        // The extra ports of attached nodes are unknown. Expanding the readiness probe throws if it uses one. The
        // leader probe is optional, so it is skipped in that case.
        _ = places.Count > 0 ? File.Values(places).Expand(ready.Texts) : null;
        return new ExternalProbe(
            ready, File.Values(places).Covers(File.Leader?.Texts ?? []) ? File.Leader : null,
            places.Index().ToDictionary(place => place.Item.Address, place => File.Values(places, place.Index)),
            File.Security(), File.Time)
        {
            NotReady = Client.IsEmbedded ? new("no response to 'init' on standard output; flush the output after each response") : null,
        };
    }
}
