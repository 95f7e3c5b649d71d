using System.Net;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>
/// Keeps asking Redis Sentinels who the primary is. The nodes cannot tell: a deposed primary calls itself master
/// for some ten seconds.
/// </summary>
/// <param name="password">Theirs; null: they have none.</param>
/// <param name="security">The TLS of the nodes, which is theirs, too.</param>
/// <param name="named">Gets each new primary, one at a time.</param>
/// <param name="denied">Gets the reply of a Sentinel that wants another password.</param>
internal sealed class Sentinels(
    string service, string? password, ClientSecurity security, Action<DnsEndPoint> named, Action<string> denied)
{
    private const int AnswerMillis = 2_000;

    /// <summary>A failover looks up to this much longer than it was.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private volatile Opinion? _current;
    private volatile string _whyNone = "no connection to a Sentinel";

    /// <summary>Why no Sentinel has named a primary; null once one has.</summary>
    public string? WhyNone => _current is null ? _whyNone : null;

    /// <summary>A Sentinel that is cut off still names the former primary, with an older epoch.</summary>
    public static Opinion Newest(Opinion? current, Opinion heard) =>
        current is null || heard.Epoch > current.Epoch ? heard : current;

    /// <summary>Asks one Sentinel until the end, and connects again whenever that fails.</summary>
    public async Task WatchAsync(DnsEndPoint sentinel, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using var connection = new RespConnection(sentinel, security, null, stop);
            if (password is { Length: > 0 })
            {
                await AskAsync(connection, "AUTH", password).ConfigureAwait(false);
            }

            do
            {
                // The epoch first: a failover between the two answers must not give it to the former address.
                // The state has an address, too, but the former one until all replicas follow.
                var state = await AskAsync(connection, "SENTINEL", "MASTER", service).ConfigureAwait(false);
                var address = await AskAsync(connection, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", service)
                    .ConfigureAwait(false);
                if (state.Chunk(2).FirstOrDefault(field => field[0] == "config-epoch") is [_, var epoch]
                    && address is [var host, var port] && HashSlots.Address($"{host}:{port}", sentinel) is { } primary)
                {
                    Hear(new Opinion(HashSlots.Number(epoch), primary));
                }

                await Task.Delay(Pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (!connection.IsClosed);
        }
    }

    private void Hear(Opinion heard)
    {
        lock (_lock)
        {
            (var former, _current) = (_current, Newest(_current, heard));
            if (!_current.Primary.Equals(former?.Primary))
            {
                named(_current.Primary);
            }
        }
    }

    /// <summary>The texts of a reply that is a list; none for any other.</summary>
    private async Task<string[]> AskAsync(RespConnection connection, params string[] words)
    {
        var reply = await connection.AskAsync(PendingCall.After(AnswerMillis), words).ConfigureAwait(false);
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
            _whyNone = "a Sentinel says: " + Exec.LastWords.Plain(reply.Value.Text);
        }

        return [.. (reply?.Items ?? []).Select(item => item.Text)];
    }

    /// <summary>Whom one Sentinel takes for the primary, and since which failover.</summary>
    internal sealed record Opinion(long Epoch, DnsEndPoint Primary);
}
