using Testbed.Client;
using Testbed.Clients;

namespace Testbed.Harness.Stores;

/// <param name="further">Maps each name in <see cref="NodeLauncher.MorePorts"/> to the nodes' addresses.</param>
internal delegate IKvClient ClientFactory(
    KvClientOptions options, SystemSettings settings,
    IReadOnlyDictionary<string, IReadOnlyList<string>>? further = null);

/// <summary>A store's client and its abilities.</summary>
internal sealed record SystemClient(ClientFactory Connect)
{
    /// <summary>The protocol of an external store's client, or null for a built-in store.</summary>
    public ClientKind? Kind { get; init; }

    /// <summary>True if the client supports range scans in key order.</summary>
    public bool CanScan { get; init; } = true;

    public bool CanCompareAndSet { get; init; } = true;

    public bool CanDelete { get; init; } = true;

    /// <summary>True if the client is configured to read from replicas.</summary>
    public bool ReadsReplicas { get; init; }

    /// <inheritdoc cref="ClientKind.ReadsSingleNodes"/>
    public bool ReadsSingleNodes { get; init; } = true;

    /// <summary>The configured settings, whose placeholders are not yet expanded.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>The names of the settings that the client accepts.</summary>
    public IReadOnlyList<string> KnownSettings { get; init; } = [];

    /// <summary>The settings with a password that this process has generated, or null if it generated none.</summary>
    public IReadOnlyDictionary<string, string>? GeneratedSettings { get; init; }

    /// <summary>The port of a host that is named without one, or null if there is no usual one.</summary>
    public int? DefaultPort { get; init; }

    /// <summary>True if each connection is a process of its own.</summary>
    public bool RunsProgram { get; init; }

    /// <summary>True if the load may use up space that a server's other users need.</summary>
    public bool NeedsSpaceGuard { get; init; }

    /// <summary>Connects probes to the server at an address. Null if the client cannot query one.</summary>
    public Func<string, INodeQueries>? OpenQueries { get; init; }

    /// <inheritdoc cref="ClientKind.CaveatsOf"/>
    public Func<int, IReadOnlyList<Caveat>> CaveatsOf { get; init; } = _ => [];

    /// <summary>Names the part of the servers at these addresses that the client writes to, or returns null.</summary>
    public Func<IReadOnlyList<string>, string?> PlaceAt { get; init; } = _ => null;

    public bool CanTransact => Kind is { CanTransact: true };

    /// <inheritdoc cref="ClientKind.IsEmbedded"/>
    public bool IsEmbedded => Kind is { IsEmbedded: true };

    /// <inheritdoc cref="ClientKind.SharedConnections"/>
    public int SharedConnections => Kind?.SharedConnections ?? 1;
}
