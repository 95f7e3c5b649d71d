namespace Testbed.Clients;

/// <summary>The program at a client's address, in order of growing doubt about its limit of connections.</summary>
internal enum EntranceKind
{
    Server,

    /// <summary>Passes each connection on to the server, as HAProxy or a published port does.</summary>
    Proxy,

    /// <summary>Shares its own connections to the server among its clients.</summary>
    Pooler,
}

/// <summary>The further connections that an address would grant, and the program that limits them.</summary>
internal sealed record SpareConnections(long Count, EntranceKind LimitedBy = EntranceKind.Server)
{
    /// <summary>The logins that a trial needs to confirm the count, or 0 if it needs no trial.</summary>
    public long TrialLogins { get; init; }
}
