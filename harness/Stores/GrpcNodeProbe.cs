using System.Collections.Concurrent;
using Grpc.Core;
using Testbed.Client;

namespace Testbed.Harness.Stores;

/// <summary>
/// Probes built-in nodes over gRPC. One connection per node is kept open, so a sample costs one small round trip.
/// </summary>
/// <param name="certificates">The directory with the cluster's certificate, or null to disable TLS.</param>
internal sealed class GrpcNodeProbe(string? certificates = null) : INodeProbe, IDisposable
{
    private readonly ConcurrentDictionary<string, NodeProbe> _probes = new(StringComparer.Ordinal);

    public Task<bool> IsServingAsync(string address, CancellationToken cancel) =>
        AskAsync(address, probe => probe.IsServingAsync(cancel), cancel);

    public async Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel) =>
        NodeStatus.Of(await AskAsync(address, probe => probe.StatusAsync(cancel), cancel));

    public Task<string?> WireRefusalAsync(string address, CancellationToken cancel) =>
        AskAsync(address, probe => probe.WireRefusalAsync(cancel), cancel);

    public void Dispose()
    {
        foreach (var probe in _probes.Values)
        {
            probe.Dispose();
        }
    }

    private async Task<T> AskAsync<T>(string address, Func<NodeProbe, Task<T>> ask, CancellationToken cancel)
    {
        try
        {
            return await ask(_probes.GetOrAdd(address, at => new NodeProbe(at, certificates)));
        }
        catch (RpcException)
        {
            throw new OperationCanceledException(cancel);
        }
    }
}
