namespace Testbed.Clients.Connections;

/// <summary>
/// The times that govern the connections of all bundled clients. docs/design/connections.md explains them.
/// </summary>
internal static class ConnectionPolicy
{
    /// <summary>The number of logins with which a probe finds out whether a pooler has connections to spare.</summary>
    public const int PoolerTrialLogins = 8;

    /// <summary>The deadline of a login. It is independent of the operation that needs the connection.</summary>
    public static readonly TimeSpan LoginTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The deadline of a login that begins beside a hanging one, in addition to twice the usual time.
    /// </summary>
    public static readonly TimeSpan RepeatedLoginTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a client's first login to a node runs alone. The password may be wrong, and repeated failures can lock
    /// the account.
    /// </summary>
    public static readonly TimeSpan FirstLoginPatience = TimeSpan.FromSeconds(5);

    /// <summary>The pause between the end of a fruitless login and the next attempt.</summary>
    public static readonly TimeSpan RedialPause = TimeSpan.FromMilliseconds(150);

    /// <summary>How long a node's claim to be the primary keeps the client from dialling the standbys again.</summary>
    public static readonly TimeSpan ClaimLifetime = TimeSpan.FromSeconds(2);

    /// <summary>A connection that is working off a backlog counts as alive for this long after each response.</summary>
    public static readonly TimeSpan BacklogPatience = TimeSpan.FromSeconds(1);

    /// <summary>A shorter round trip than this needs no preparation for distance.</summary>
    public static readonly TimeSpan Nearby = TimeSpan.FromMilliseconds(5);

    /// <summary>The period at which silences and overdue logins are noticed.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Returns how long to wait for a login before starting another beside it. A twentieth of the time spent waiting so
    /// far bounds both the error of a measured outage and the number of logins that a paused server finds later.
    /// </summary>
    public static TimeSpan LoginPatience(TimeSpan waited) =>
        TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 20, 200, 2000));

    /// <summary>Returns how long requests may go unanswered before the client pings the node.</summary>
    public static TimeSpan SilenceLimit(TimeSpan roundTrip) => TimeSpan.FromMilliseconds(200) + (2 * roundTrip);

    /// <summary>Returns how long a ping may go unanswered before the client tries new connections.</summary>
    public static TimeSpan PingLimit(TimeSpan roundTrip) => TimeSpan.FromMilliseconds(100) + (2 * roundTrip);

    /// <summary>Returns the network's share of a login, which takes up to ten round trips with TLS and SCRAM.</summary>
    public static TimeSpan LoginTravel(TimeSpan roundTrip) => 10 * roundTrip;
}
