using System.Collections.Concurrent;
using Testbed.Clients;

namespace Testbed.Harness.Systems.External;

/// <summary>Probes external nodes as their description says, and answers as a built-in node would.</summary>
/// <param name="ready">Whether a node serves and has caught up.</param>
/// <param name="leader">Whether it leads; null: nobody does, or nobody can tell.</param>
/// <param name="nodes">The values of each node's placeholders, by its address.</param>
/// <param name="security">The client's TLS; null where the harness does not know it.</param>
internal sealed class ExternalProbe(
    Probe ready, LeaderProbe? leader, IReadOnlyDictionary<string, NodeValues> nodes,
    ClientSecurity? security) : INodeProbe, IDisposable
{
    private static readonly Probe Connects = new();

    private readonly ProbeTransport _transport = new(security);
    private readonly ConcurrentDictionary<string, ProbeFailure?> _failures = new();
    private readonly ConcurrentDictionary<string, ProbeFailure?> _leaderFailures = new();
    private volatile bool _hasAnswered;

    /// <summary>Why a node is not ready, where the probe's own failure would mislead.</summary>
    public ProbeFailure? NotReady { get; init; }

    public ProbeFailure? FailureAt(string address) => NotReady ?? _failures.GetValueOrDefault(address);

    public ProbeFailure? LeaderFailureAt(string address) =>
        _leaderFailures.GetValueOrDefault(address, ProbeFailure.Late);

    public async Task<bool> IsServingAsync(string address, CancellationToken cancel)
    {
        // Waiting mends no TLS mismatch. The client meets the same one, and names it.
        async Task<bool> MismatchesAsync(bool usesTls) => !_hasAnswered && security?.UsesTls == usesTls
            && await security.TlsMismatchAsync(address, cancel).ConfigureAwait(false) is not null;

        // A probe with TLS would wait for ever for a server without; the other way round it fails at once.
        if (await MismatchesAsync(usesTls: true).ConfigureAwait(false))
        {
            return true;
        }

        _failures[address] = ProbeFailure.Late;
        var result = await ready.AskAsync(_transport, nodes[address], cancel).ConfigureAwait(false);
        _failures[address] = result.Failure;
        _hasAnswered |= !string.IsNullOrEmpty(result.Text);
        return result.IsYes || (!result.IsPortClosed && await MismatchesAsync(usesTls: false).ConfigureAwait(false));
    }

    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(
        string address, CancellationToken cancel)
    {
        var result = await (leader ?? Connects).AskAsync(_transport, nodes[address], cancel).ConfigureAwait(false);
        _leaderFailures[address] = result.Failure;
        if (result.Text is null && leader?.Fallback is { } fallback)
        {
            result = await fallback.AskAsync(_transport, nodes[address], cancel).ConfigureAwait(false);
        }

        if (!await HasAnsweredAsync(result, address, cancel).ConfigureAwait(false))
        {
            return null;
        }

        var status = new Dictionary<string, string>(StringComparer.Ordinal);
        if (leader is not null)
        {
            status["role"] = result.IsYes ? "leader" : "follower";
            if (result.Match?.Groups["term"] is { Success: true } term)
            {
                status["term"] = term.Value;
            }
        }

        return status;
    }

    public void Dispose() => _transport.Dispose();

    /// <summary>Followers refuse the leader probe. But a command also fails for a node that is down.</summary>
    private async Task<bool> HasAnsweredAsync(ProbeResult result, string address, CancellationToken cancel)
    {
        if (result.Refusal is null)
        {
            return result.Text is not null;
        }

        var connection = await Connects.AskAsync(_transport, nodes[address], cancel).ConfigureAwait(false);
        return connection.IsYes;
    }
}
