using Testbed.Client;
using Testbed.Clients;

namespace Testbed.Harness.Systems;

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

    public bool CanTransact => Kind is { CanTransact: true };

    /// <inheritdoc cref="ClientKind.IsEmbedded"/>
    public bool IsEmbedded => Kind is { IsEmbedded: true };

    /// <inheritdoc cref="ClientKind.SharedConnections"/>
    public int SharedConnections => Kind?.SharedConnections ?? 1;
}
