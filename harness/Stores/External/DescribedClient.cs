using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Stores.Syntax;
using Testbed.Workloads;

namespace Testbed.Harness.Stores.External;

/// <summary>Configures the client of an external store from its description.</summary>
internal static class DescribedClient
{
    public static SystemClient Of(ExternalSystem system)
    {
        var file = system.File;
        var client = file.Client;
        return new SystemClient((options, _, further) => Connect(system, options, further))
        {
            Kind = client.Kind,
            CanScan = client.Kind.CanScan || client.Scans,
            CanCompareAndSet = !client.Kind.HasDescribedRequests || client.Cas is not null,
            CanDelete = !client.Kind.HasDescribedRequests || client.Delete is not null,
            ReadsReplicas = client.ReadsReplicas,
            ReadsSingleNodes = client.Kind.ReadsSingleNodes,
            Settings = client.Settings,
            KnownSettings = client.Kind.Settings,
            GeneratedSettings = file.HasGeneratedLogin ? file.CommonClientSettings() : null,
            DefaultPort = file.DefaultPort,
            RunsProgram = client.Program is { Length: > 0 },
            NeedsSpaceGuard = true,
            OpenQueries = client.Kind.OpenQueries is null
                ? null : address => AsUsage(file, file.Values(NodePlace.Of([address])).OpenQueries),
            CaveatsOf = file.ClientCaveats,
            PlaceAt = addresses => PlaceOf(client, file.Values(NodePlace.Of(addresses))),
        };
    }

    /// <summary>Returns the client's settings that do not depend on the nodes, such as its login.</summary>
    public static Dictionary<string, string> CommonClientSettings(this SystemFile file) => file.Client.Settings
        .Where(each => file.Values([]).Covers([each.Value]))
        .ToDictionary(each => each.Key, each => file.Values([]).Expand(each.Value));

    /// <inheritdoc cref="ClientKind.CaveatsOf"/>
    public static IReadOnlyList<Caveat> ClientCaveats(this SystemFile file, int nodes) =>
        file.Client.Kind.CaveatsOf is { } find && file.Values([]).Covers(file.Client.Settings.Values)
            ? AsUsage(file, () => find(file.Client.Expand(file.Values([])), nodes).ToList()) : [];

    /// <summary>Returns the TLS configuration of the client and the probes, or null if the kind has none.</summary>
    public static ClientSecurity? Security(this SystemFile file) =>
        ClientSecurity.Settings.Except(file.Client.Kind.Settings).Any() ? null
        : AsUsage(file, () => new ClientSecurity(new ExternalClientOptions
        {
            Nodes = [], Seed = 0, Directory = file.Here, Settings = file.Client.Expand(file.Values([]), "tls"),
            Time = file.Time, Servers = file.Servers,
        }, canNegotiate: true));

    private static string? PlaceOf(ClientSection client, NodeValues values) => client.Kind.Server?.PlaceOf(
        name => client.Expand(values, name).GetValueOrDefault(name) is [_, ..] text ? text : null);

    private static IKvClient Connect(
        ExternalSystem system, KvClientOptions options, IReadOnlyDictionary<string, IReadOnlyList<string>>? further)
    {
        var file = system.File;
        var values = file.Values(NodePlace.Of(options.Nodes), options.PinnedNode ?? 0);
        if (options.PinnedNode is { } node)
        {
            values.NarrowNodesTo(options.Nodes[node]);
        }

        var ports = system.Launcher.MorePorts
            .ToDictionary(port => port, port => further?.GetValueOrDefault(port) ?? []);
        foreach (var (port, addresses) in ports)
        {
            values[Placeholders.All + port] = string.Join(',', addresses);
        }

        var connect = file.Servers is { } model ? each =>
            model.Connect(file.Client.Kind, each) : file.Client.Kind.Connect;
        return AsUsage(file, () => connect(new ExternalClientOptions
        {
            Nodes = options.Nodes, Ports = ports, MaxInFlight = options.MaxInFlight, Seed = options.Seed,
            PinnedNode = options.PinnedNode, Peers = further?.GetValueOrDefault(NodePlace.ReachName) ?? [],
            Program = file.Client.Program is { } name ? file.Find(values.Expand(name)) ?? values.Expand(name) : null,
            Arguments = file.Client.ExpandArguments(values), Settings = file.Client.Expand(values),
            Directory = file.Here, Redact = system.Redact, Isolation = options.Isolation,
            RoundTrip = options.RoundTrip, MaxConnections = options.MaxConnections, Time = file.Time,
            IsAttached = further is not { Count: > 0 }, IsSingleUse = options.IsSingleUse,
            ReachAnnounced = file.ReachAnnounced,
            Http = file.Client.ToApi(file.Variables), Aliases = [.. further?.Values ?? []],
            Leader = file.Client.WritesToLeader ? new ClientsLeaderProbe(system, options.Nodes, further) : null,
            MaxValueBytes = options.MaxValueBytes, IsIncomplete = value => RecordValue.IsIncomplete(value),
        }));
    }

    private static T AsUsage<T>(SystemFile file, Func<T> make)
    {
        try
        {
            return make();
        }
        catch (ExternalClientException e)
        {
            throw new UsageException(file.Secrets.Redactor.Redact(e.Message));
        }
    }
}
