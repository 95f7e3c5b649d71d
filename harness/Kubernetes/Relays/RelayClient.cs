using System.Text;
using System.Threading.Channels;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Kubernetes.Relays;

/// <summary>
/// Opens connections inside the cluster through a <see cref="RelayPod"/>. It keeps a few open as far as the relay, so
/// that the API server's handshakes do not prolong an outage. An echo takes the same way, and shows when that stalls.
/// </summary>
internal sealed class RelayClient : IAsyncDisposable
{
    /// <summary>A load balancer in front of the API server may drop an idle connection without notice.</summary>
    private const long MaxIdleNanos = 30_000_000_000;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    private readonly Func<int, CancellationToken, Task<PodPort>> _open;
    private readonly string _key;
    private readonly RunClock _clock = new(TimeProvider.System);
    private readonly StallLog _stalls = new();
    private readonly Channel<Spare> _spares = Channel.CreateBounded<Spare>(1);
    private readonly CancellationTokenSource _end = new();
    private readonly Task _working;

    /// <param name="open">Connects to a port of the relay.</param>
    public RelayClient(Func<int, CancellationToken, Task<PodPort>> open, IReadOnlyList<int> ports, string key)
    {
        _open = open;
        _key = key;
        var suppliers = ports.Skip(1).Select(port => RepeatAsync(() => SupplyAsync(port)));
        _working = Task.WhenAll([RepeatAsync(() => EchoAsync(ports[0])), .. suppliers]);
    }

    /// <summary>The reason for the last failure to reach the relay.</summary>
    public string Failure { get; private set; } = "it does not answer";

    /// <summary>True if the echo has been missing for so long that the clients have given up.</summary>
    public bool IsLost => _stalls.Current(_clock.NowNanos)?.Length > AnswerTimeout.TotalNanoseconds / 2;

    /// <summary>Returns true once the first echo has arrived, or false if none does.</summary>
    public Task<bool> AnswersAsync(CancellationToken cancel) =>
        _clock.Time.PollAsync(RetryPause, 2 * AnswerTimeout, cancel).UntilAsync(() => _stalls.HasAnswered);

    /// <inheritdoc cref="StallLog.Take"/>
    public IReadOnlyList<Period> TakeStalls() => _stalls.Take(_clock.NowNanos);

    /// <summary>Returns a connection from the relay to a target. It ends at once if the target refuses.</summary>
    public async Task<PodPort> DialAsync(string host, int port, CancellationToken cancel)
    {
        // A server chooses the addresses that it announces, and they go into the relay's script.
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown || host[0] == '-')
        {
            throw new IOException("the address is not valid");
        }

        using var limit = Limited(cancel);
        var spare = await _spares.Reader.ReadAsync(limit.Token);
        while (spare.Breaks != _stalls.Breaks || _clock.NowNanos - spare.OpenedNanos > MaxIdleNanos)
        {
            spare.Port.Dispose();
            spare = await _spares.Reader.ReadAsync(limit.Token);
        }

        spare.Port.EndMark = Line(_key);
        return await UnlessFailsAsync(spare.Port, spare.Port.SendAsync(Line($"{_key} {host} {port}"), limit.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _working;
        while (_spares.Reader.TryRead(out var spare))
        {
            spare.Port.Dispose();
        }

        _end.Dispose();
    }

    private static byte[] Line(string text) => Encoding.UTF8.GetBytes(text + "\n");

    private static CancellationTokenSource Limited(CancellationToken cancel)
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(AnswerTimeout);
        return limit;
    }

    /// <summary>Returns the connection after a step with it, or closes it if that fails.</summary>
    private static async Task<PodPort> UnlessFailsAsync(PodPort connection, Task step)
    {
        try
        {
            await step;
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private async Task RepeatAsync(Func<Task> work)
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                await work();
            }
            catch (Exception e) when (KubeApi.IsRefusal(e) || e is KubeException)
            {
                Failure = (e as KubeException ?? KubeRefusal.Of(e)).Cause;
                await Task.Delay(RetryPause, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task SupplyAsync(int port)
    {
        var breaks = _stalls.Breaks;
        var connection = await OpenAsync(port);
        var spare = new Spare(connection, _clock.NowNanos, breaks);
        await UnlessFailsAsync(connection, _spares.Writer.WriteAsync(spare, _end.Token).AsTask());
    }

    private async Task EchoAsync(int port)
    {
        try
        {
            using var connection = await OpenAsync(port);
            await connection.SendAsync(Line(_key), _end.Token);
            while (true)
            {
                var sentNanos = _clock.NowNanos;
                await connection.SendAsync(Line(""), _end.Token);
                await AwaitLineAsync(connection);
                _stalls.Answered(sentNanos, _clock.NowNanos);
                await _clock.DelayUntilAsync(_clock.NowNanos + StallLog.IntervalNanos, _end.Token);
            }
        }
        finally
        {
            _stalls.Broke();
        }
    }

    /// <summary>Connects to the relay, and waits for its greeting.</summary>
    private async Task<PodPort> OpenAsync(int port)
    {
        using var limit = Limited(_end.Token);
        var connection = await _open(port, limit.Token);
        return await UnlessFailsAsync(connection, AwaitLineAsync(connection));
    }

    private async Task AwaitLineAsync(PodPort connection)
    {
        using var limit = Limited(_end.Token);
        _ = await connection.ReceiveAsync(limit.Token) ?? throw new IOException("the relay closed the connection");
    }

    /// <param name="Breaks">The breaks of the echo before it was opened. A later one has probably broken it too.</param>
    private sealed record Spare(PodPort Port, long OpenedNanos, int Breaks);
}
