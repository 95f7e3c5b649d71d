using System.Data.Common;
using System.Net;
using System.Net.NetworkInformation;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Sql;

/// <summary>
/// Finds the limit of a proxy or a pooler in front of a SQL server. Neither reports it to clients, so the trial logs in
/// until a login waits or fails, and then closes its sessions at once.
/// </summary>
internal sealed class EntranceTrial(SqlLogin login, TimeSpan roundTrip, TimeProvider time)
{
    private const int MaxProxyLogins = 128;
    private const int ProxyLoginsAtOnce = 8;

    /// <summary>A login that takes this much longer than the network needs is waiting in a queue.</summary>
    private static readonly TimeSpan QueuedAfter = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The least patience once a batch of logins has shown how long they take. Other clients wait as long as the trial
    /// does when it has filled the entrance.
    /// </summary>
    private static readonly TimeSpan LeastPatience = TimeSpan.FromSeconds(0.5);

    /// <summary>No login begins later. A slow entrance then counts as having only those that it has granted.</summary>
    private static readonly TimeSpan MaxLength = TimeSpan.FromSeconds(10);

    /// <summary>Returns true if the client that a server sees is a connection from here to the address.</summary>
    public static async Task<bool> IsDirectAsync(string address, int clientPort, CancellationToken cancel)
    {
        var server = HostAndPort.Parse(address, 0);
        var hosts = await Dns.GetHostAddressesAsync(server.Host, cancel);
        return IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
            .Where(each => each.State == TcpState.Established && each.LocalEndPoint.Port == clientPort)
            .Select(each => each.RemoteEndPoint)
            .Any(peer => peer.Port == server.Port && hosts.Select(Plain).Contains(Plain(peer.Address)));

        static IPAddress Plain(IPAddress host) => host.IsIPv4MappedToIPv6 ? host.MapToIPv4() : host;
    }

    /// <summary>Returns the spare connections as far as the server knows them, with the size of the trial.</summary>
    /// <param name="free">The free connections of the server behind the proxy or pooler.</param>
    public static SpareConnections Plan(EntranceKind entrance, long free)
    {
        if (entrance == EntranceKind.Pooler)
        {
            return new(free, entrance) { TrialLogins = Math.Min(ConnectionPolicy.PoolerTrialLogins, free - 1) };
        }

        // A run takes up to half of the server's connections, so the proxy must have somewhat more than that.
        return new(free) { TrialLogins = Math.Min(MaxProxyLogins, free * 3 / 5) };
    }

    public async Task<SpareConnections> RunAsync(SpareConnections plan, CancellationToken cancel)
    {
        var isPooler = plan.LimitedBy == EntranceKind.Pooler;
        var granted = await CountLoginsAsync(plan.TrialLogins, isPooler ? 1 : ProxyLoginsAtOnce, cancel);
        if (granted < plan.TrialLogins)
        {
            return new SpareConnections(granted, isPooler ? EntranceKind.Pooler : EntranceKind.Proxy);
        }

        return plan with { TrialLogins = 0 };
    }

    private static TimeSpan PatienceAfter(TimeSpan slowest) =>
        TimeSpan.FromTicks(Math.Clamp(5 * slowest.Ticks, LeastPatience.Ticks, QueuedAfter.Ticks));

    private static async Task CloseAsync(Task<SqlSession> opening)
    {
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (opening.IsCompletedSuccessfully)
        {
            (await opening).Close();
        }
    }

    /// <summary>Returns how many sessions the entrance serves together, up to the given number.</summary>
    private async Task<int> CountLoginsAsync(long most, int atOnce, CancellationToken cancel)
    {
        var travel = ConnectionPolicy.LoginTravel(roundTrip);
        var begun = time.GetTimestamp();
        var slowest = TimeSpan.Zero;
        List<Task<SqlSession>> logins = [];
        try
        {
            while (logins.Count < most && time.GetElapsedTime(begun) < MaxLength)
            {
                var patience = travel + (logins.Count < ProxyLoginsAtOnce ? QueuedAfter : PatienceAfter(slowest));
                var sent = time.GetTimestamp();
                var count = (int)Math.Min(atOnce, most - logins.Count);
                logins.AddRange(Enumerable.Range(0, count).Select(_ => login.OpenAsync(cancel)));
                foreach (var opening in logins.TakeLast(count))
                {
                    await opening.WaitAsync(patience, time, cancel);
                }

                slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, time.GetElapsedTime(sent).Ticks));
            }

            return logins.Count;
        }
        catch (Exception e) when (e is TimeoutException or DbException or IOException)
        {
            return logins.Count(opening => opening.IsCompletedSuccessfully);
        }
        finally
        {
            // A queued login ends only after the others are closed, or much later if the entrance was already full.
            await Task.WhenAll(logins.Select(CloseAsync)).WaitAsync(QueuedAfter, time, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
