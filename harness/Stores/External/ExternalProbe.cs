using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Harness.Stores.External;

/// <summary>Runs the probes defined in a store description.</summary>
/// <param name="ready">The probe that checks whether a node is serving and has caught up.</param>
/// <param name="leader">The leader probe, or null if the store has no leader or it cannot be identified.</param>
/// <param name="nodes">The placeholder values of each node, keyed by node address.</param>
/// <param name="security">The client's TLS configuration, or null if the harness does not know it.</param>
internal sealed class ExternalProbe(
    Probe ready, LeaderProbe? leader, IReadOnlyDictionary<string, NodeValues> nodes,
    ClientSecurity? security, TimeProvider time) : INodeProbe, IDisposable
{
    private static readonly Probe Connects = new();
    private static readonly ProbeFailure LeaderLate = new("the 'leader' probe timed out; raise probe_timeout_ms in the store description");

    private readonly ProbeTransport _transport = new(security);
    private readonly ConcurrentDictionary<string, ProbeFailure?> _failures = new();
    private readonly ConcurrentDictionary<string, ProbeFailure?> _leaderFailures = new();

    // Whether each node has been reached through its port forwarder since it started.
    private readonly ConcurrentDictionary<string, bool> _reached = new();
    private volatile bool _hasAnswered;

    public TimeProvider Time => time;

    /// <summary>
    /// Overrides the reason why a node is not ready, for cases in which the probe's own error would mislead.
    /// </summary>
    public ProbeFailure? NotReady { get; init; }

    /// <summary>The client's TLS configuration once a node has answered with it, and otherwise null.</summary>
    public ClientSecurity? ProvenSecurity => _hasAnswered ? security : null;

    // MySQL logs every connection that ends before its login, and eventually blocks the host.
    private Probe Liveness => ready.Query is null ? Connects : ready;

    public ProbeFailure? FailureAt(string address) => NotReady ?? _failures.GetValueOrDefault(address);

    public ProbeFailure? LeaderFailureAt(string address) =>
        _leaderFailures.GetValueOrDefault(address, LeaderLate);

    public async Task<bool> IsServingAsync(string address, CancellationToken cancel)
    {
        if (ready.Query is not null)
        {
            // The driver negotiates TLS and reports a mismatch itself. That takes a while, so its last error is kept
            // during the next attempt.
            _failures[address] = FailureAt(address) ?? ProbeFailure.Late;
            var response = await ready.AskAsync(_transport, nodes[address], cancel);
            var isDenied = _transport.WasDenied(address);
            _failures[address] = response.Failure is { } failure ? failure with { IsDenied = isDenied } : null;
            _hasAnswered |= response.Text is not null;

            // A setup step may have yet to create the client's user. If none does, the client reports the denial.
            return response.IsYes || (isDenied && !_hasAnswered && nodes[address].Place is { IsAddressOnly: false });
        }

        // Treat a TLS mismatch as ready, since waiting cannot fix it. The client hits the same mismatch and reports it.
        async Task<bool> MismatchesAsync(bool usesTls) => !_hasAnswered && security?.UsesTls == usesTls
            && await security.TlsMismatchAsync(address, cancel) is not null;

        // Check for a plaintext server before probing, because a TLS probe would hang on it. A plaintext probe of a TLS
        // server fails immediately, so that case is checked afterwards.
        if (await MismatchesAsync(usesTls: true))
        {
            return true;
        }

        _failures[address] = ProbeFailure.Late;
        if (ready.OnlyConnects && nodes[address].Place?.Forwarding is { } forwarding)
        {
            var isOpen = await StaysOpenAsync(address, forwarding.DialTime, cancel);
            _failures[address] = isOpen ? null : new("nothing listens behind its forwarded port");
            return isOpen;
        }

        var result = await ready.AskAsync(_transport, nodes[address], cancel);
        _failures[address] = result.Failure;
        _hasAnswered |= !string.IsNullOrEmpty(result.Text);
        return result.IsYes || (!result.IsPortClosed && await MismatchesAsync(usesTls: false));
    }

    public async Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel)
    {
        var asking = leader ?? Liveness;
        if (leader is { AsksClient: true })
        {
            var server = await DescribeAsync(address, Detail.Role, cancel);
            var why = server.Role.Why?.Words ?? "the server is no primary";
            _leaderFailures[address] = server.Role.Is(NodeRole.Primary) ? null : new(nodes[address].Redact(why));
            if (server.Silence is not null && !(await Connects.AskAsync(_transport, nodes[address], cancel)).IsYes)
            {
                return null;
            }

            // Another database that speaks the same protocol may answer only the bundled probe.
            if (server.Role.IsKnown || server.Silence is not null || leader.Fallback is null)
            {
                return NodeStatus.Of(server.Observation);
            }

            asking = leader.Fallback;
        }

        var result = await asking.AskAsync(_transport, nodes[address], cancel);
        _leaderFailures[address] = result.Failure;
        if (result.Text is null && asking is LeaderProbe { Fallback: { } fallback })
        {
            result = await fallback.AskAsync(_transport, nodes[address], cancel);
        }

        if (!await HasAnsweredAsync(result, address, cancel))
        {
            return null;
        }

        // A user's probe may fail at a follower. A bundled query fails only if the server cannot answer it.
        var isUnknown = nodes[address].IsBundled && asking.Query is not null && result.Refusal is not null;
        if (leader is null || isUnknown)
        {
            return NodeStatus.Of(new RoleObservation(NodeRole.Unknown) { Why = result.Failure?.Why });
        }

        var hasTerm = long.TryParse(result.Match?.Groups["term"].Value, CultureInfo.InvariantCulture, out var term);
        var role = result.IsYes ? NodeRole.Primary : NodeRole.Replica;
        return NodeStatus.Of(new RoleObservation(role) { Term = hasTerm ? term : null });
    }

    /// <summary>Returns what a bundled store's node waits for if it responds but is not ready, or null.</summary>
    public async Task<string?> PendingAtAsync(string address, CancellationToken cancel) =>
        nodes[address].IsBundled && FailureAt(address) is { HasResponded: true }
            ? (await DescribeAsync(address, Detail.Full, cancel)).Pending : null;

    /// <summary>Reads a node's role and configuration. Throws the driver's exceptions.</summary>
    public Task<NodeSurvey?> SurveyAsync(string address, CancellationToken cancel) =>
        _transport.DriverOf(nodes[address]).SurveyAsync(cancel).WaitAsync(cancel);

    /// <summary>Returns the <see cref="StoreSpace.Alarm"/> of a node that fails its probe, or null.</summary>
    public async Task<string?> AlarmAtAsync(string address, CancellationToken cancel)
    {
        try
        {
            // If the probe is a query, the driver has failed already.
            return ready.Query is null ? (await DriverAt(address).SpaceAsync(cancel)).Alarm : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException && !cancel.IsCancellationRequested)
        {
            // The node is down, or its client has no queries.
            return null;
        }
    }

    /// <summary>Returns the driver that queries a node. The probe keeps owning it.</summary>
    public INodeQueries DriverAt(string address) => _transport.DriverOf(nodes[address]);

    public void Forget(string address) => _reached[address] = false;

    public void Dispose() => _transport.Dispose();

    private async Task<ServerDescription> DescribeAsync(string address, Detail detail, CancellationToken cancel)
    {
        try
        {
            return nodes[address].Server is { } server ? await DriverAt(address).DescribeAsync(server, detail, cancel)
                : ServerDescription.Of(Unknown.NotReported);
        }
        catch (ExternalClientException e)
        {
            return ServerDescription.Of(new Unknown(Gap.LoginRefused, e.Message));
        }
    }

    /// <summary>
    /// Returns true if a connection stays open or receives data. A port forwarder accepts every connection, and closes
    /// it only after it has failed to reach the node. This wait is needed only once per start of a node.
    /// </summary>
    private async Task<bool> StaysOpenAsync(string address, TimeSpan dialTime, CancellationToken cancel)
    {
        var server = new Uri("tcp://" + address);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var limit = new TimeLimit(Timeout.InfiniteTimeSpan, time, cancel);
        try
        {
            await socket.ConnectAsync(server.IdnHost, server.Port, cancel);
            if (_reached.GetValueOrDefault(address))
            {
                return true;
            }

            limit.Restart(dialTime);
            return _reached[address] = await socket.ReceiveAsync(new byte[1], limit.Token) > 0;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // On a busy machine the timer can fire before the end of the connection is delivered.
            return _reached[address] = !socket.Poll(0, SelectMode.SelectRead) || socket.Available > 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns true if the node itself responded. A probe command fails both for a follower and for a node that is
    /// down, so a connection attempt distinguishes them.
    /// </summary>
    private async Task<bool> HasAnsweredAsync(ProbeResult result, string address, CancellationToken cancel)
    {
        if (result.Refusal is null)
        {
            return result.Text is not null;
        }

        var connection = await Connects.AskAsync(_transport, nodes[address], cancel);
        return connection.IsYes;
    }
}
