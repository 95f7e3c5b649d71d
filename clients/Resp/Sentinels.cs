using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>
/// Polls Redis Sentinels for the current primary. The nodes themselves are unreliable for this, because a deposed
/// primary still reports itself as master for about ten seconds.
/// </summary>
/// <param name="own">The Sentinels' own login.</param>
/// <param name="login">The TLS settings, which the Sentinels share with the nodes.</param>
/// <param name="routes">Follows each new primary. Calls are serialized.</param>
/// <param name="denied">Called with a Sentinel's error if the login is missing or wrong.</param>
internal sealed class Sentinels(
    string service, SentinelLogin own, RespLogin login, RespRoutes routes, Action<string> denied)
{
    private const int AnswerMillis = 2_000;

    /// <summary>The polling interval. It adds up to this much to the measured failover time.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Dictionary<DnsEndPoint, Opinion?> _upheld = [];
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Opinion? _current;
    private volatile string _whyNone = "no connection to a Sentinel";

    /// <summary>The reason why no primary is known yet, or null once a Sentinel has reported one.</summary>
    public string? WhyNone => _current is null ? _whyNone : null;

    /// <summary>Completes once a Sentinel has reported a primary.</summary>
    public Task Answered => _answered.Task;

    /// <summary>A client for a single use asks only once, as a driver does for each connection.</summary>
    private bool IsDone => login.IsSingleUse && _current is not null;

    /// <summary>
    /// Returns the report with the highest epoch, since a partitioned Sentinel still reports the old primary. But
    /// Sentinels undo a failover whose Sentinel has ended before they heard of it. So a lower epoch is accepted from a
    /// majority, or once the promoted node is a replica again.
    /// </summary>
    /// <param name="latest">The latest report of each Sentinel, or null for one that does not answer.</param>
    /// <param name="isDemoted">True if the node of the current report says that it is a replica.</param>
    public static Opinion? Choose(Opinion? current, IReadOnlyCollection<Opinion?> latest, bool isDemoted)
    {
        var best = latest.OfType<Opinion>().MaxBy(each => (each.Epoch, each == current));
        var isOlder = best?.Epoch < current?.Epoch;
        var isUndone = isDemoted || 2 * latest.Count(each => each == best) > latest.Count;
        return best is null || (isOlder && !isUndone) ? current : best;
    }

    /// <summary>Polls one Sentinel until stopped, and reconnects after each failure.</summary>
    public async Task WatchAsync(DnsEndPoint sentinel, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && !IsDone)
        {
            using var connection = new RespConnection(sentinel, login, stop);
            if (own.Command is { } command)
            {
                await AskAsync(connection, command);
            }

            do
            {
                // Read the epoch first, so that a failover between the two replies cannot pair the new epoch with the
                // old address. The first reply has an address too, but it is stale until all replicas are reconfigured.
                var state = await AskAsync(connection, "SENTINEL", "MASTER", service);
                var address = await AskAsync(connection, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", service);
                Opinion? heard = null;
                if (state.Chunk(2).FirstOrDefault(field => field[0] == "config-epoch") is [_, var epoch]
                    && address is [var host, var port] && HashSlots.Address($"{host}:{port}", sentinel) is { } primary)
                {
                    heard = new Opinion(HashSlots.Number(epoch), primary);
                }

                Hear(sentinel, heard);
                await Task.Delay(Pause, login.Security.Time, stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (!connection.IsClosed && !IsDone);
        }
    }

    /// <param name="heard">Null if the Sentinel gave no answer.</param>
    private void Hear(DnsEndPoint sentinel, Opinion? heard)
    {
        lock (_lock)
        {
            if (IsDone)
            {
                return;
            }

            _upheld[sentinel] = heard;
            var former = _current;
            _current = Choose(former, _upheld.Values, routes.FollowsReplica);
            if (_current is { Primary: var primary } && !primary.Equals(former?.Primary))
            {
                routes.Follow(primary);
                _answered.TrySetResult();
            }
        }
    }

    /// <summary>
    /// Sends a command and returns the strings of its array reply. Any other reply yields an empty array.
    /// </summary>
    private async Task<string[]> AskAsync(RespConnection connection, params string[] words)
    {
        var millis = AnswerMillis + (long)ConnectionPolicy.LoginTravel(login.RoundTrip).TotalMilliseconds;
        var reply = await connection.AskAsync(login.Security.Time.After(millis), words);
        if (reply is null)
        {
            connection.Dispose();
        }
        else if (reply.Value.Error is "NOAUTH" or "WRONGPASS")
        {
            denied(reply.Value.Error);
        }
        else if (reply.Value.IsError)
        {
            _whyNone = "Sentinel error: " + Exec.LastWords.Plain(reply.Value.Text);
        }

        return [.. (reply?.Items ?? []).Select(item => item.Text)];
    }

    /// <summary>The primary and the config epoch that one Sentinel reports.</summary>
    internal sealed record Opinion(long Epoch, DnsEndPoint Primary);
}
