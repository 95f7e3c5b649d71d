using Testbed.Client;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Load;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>
/// Counts the bytes that clients and nodes send during a phase with a single operation type. The count includes the
/// nodes' responses to sampling, about 10 kB per node per second.
/// </summary>
internal sealed class TrafficMeter(NodeSampler sampler, IKvClient client, SiteLinks? network)
{
    private long _clientBytes;
    private long? _nodeBytes;
    private long? _crossedBytes;

    public List<TrafficMetrics> Phases { get; } = [];

    public async Task BeginAsync(CancellationToken cancel)
    {
        _nodeBytes = await NodeBytesAsync(cancel);
        _clientBytes = ClientBytes();
        _crossedBytes = await CrossedBytesAsync();
    }

    /// <summary>
    /// Records the traffic of the phase that just ended. Records nothing if a node did not report its counter or a
    /// restart reset it.
    /// </summary>
    public async Task EndAsync(string phase, string operation, LoadReport report, CancellationToken cancel)
    {
        var clientBytes = ClientBytes() - _clientBytes;
        var crossedBytes = await CrossedBytesAsync() - _crossedBytes;
        var nodeBytes = await NodeBytesAsync(cancel) - _nodeBytes;
        if (nodeBytes >= 0 && report.Attempted > 0)
        {
            Phases.Add(new TrafficMetrics(phase, operation, report.Attempted, clientBytes, nodeBytes.Value)
            {
                CrossSiteBytes = crossedBytes,
            });
        }
    }

    private Task<long?> CrossedBytesAsync() => network?.CrossedBytesAsync() ?? Task.FromResult<long?>(null);

    private long ClientBytes() => client.Counters().GetValueOrDefault("network_tx_bytes");

    private async Task<long?> NodeBytesAsync(CancellationToken cancel)
    {
        var rows = await sampler.SampleAllAsync(cancel);
        return rows.All(r => r.NetworkTxBytes is not null) ? rows.Sum(r => r.NetworkTxBytes) : null;
    }
}
