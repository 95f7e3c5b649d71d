using Testbed.Operations;

namespace Testbed.Clients;

/// <summary>
/// Sends one question to a server, and returns the response as text. An error is a result too. Tests answer from
/// recordings.
/// </summary>
internal delegate Task<Fact<string>> AskServer(string question);

/// <summary>How much of a <see cref="ServerDescription"/> is asked for.</summary>
internal enum Detail
{
    /// <summary>Only the identity, the role, the term and the primaries. This is cheap enough for polling.</summary>
    Role,

    Full,
}

/// <summary>The nodes of one store that accept writes.</summary>
internal enum WriterLayout
{
    One,

    /// <summary>Each shard has its own primary.</summary>
    Sharded,

    All,

    /// <summary>All nodes forward writes to a leader, which is elected only when the client first writes.</summary>
    Forwarded,
}

/// <summary>A running server's account of itself, whichever proxy or port leads to it.</summary>
internal sealed record ServerDescription
{
    /// <summary>Stands for a member that the server counts, but does not name to this user.</summary>
    public const string Unnamed = "";

    /// <summary>Is equal for the members of one cluster.</summary>
    public Fact<string> Cluster { get; init; }

    /// <summary>Identifies the server within its cluster, and survives a restart.</summary>
    public Fact<string> Identity { get; init; }

    /// <summary>Differs between any two running servers, and may change with a restart.</summary>
    public Fact<string> Process { get; init; }

    public Fact<NodeRole> Role { get; init; }

    /// <summary>True if the server is read-only and follows no primary, whatever role it was started in.</summary>
    public bool IsFenced { get; init; }

    /// <summary>The term, timeline or epoch. Of two servers that claim one role, the higher one is newer.</summary>
    public Fact<long> Term { get; init; }

    /// <summary>The other members that the server knows. A router lists the servers of its shards.</summary>
    public Fact<string[]> Members { get; init; }

    /// <summary>The host from which the server copies its data.</summary>
    public Fact<string> Source { get; init; }

    /// <summary>Set for a replica that does not have to be read-only.</summary>
    public SourceLink? Link { get; init; }

    /// <summary>The time by which a replica is configured to stay behind its source. Zero if none is known.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>True if the server stores nothing, and only passes requests on to the other members.</summary>
    public bool LacksStorage { get; init; }

    public Fact<string> DataDirectory { get; init; }

    /// <summary>False if the server holds its data only in memory and in occasional snapshots.</summary>
    public Fact<bool> KeepsLog { get; init; }

    public WriterLayout Writers { get; init; }

    /// <summary>The servers that take writes, as this one sees it. Most stores name only the server itself.</summary>
    public IReadOnlyList<WritingServer> Primaries { get; init; } = [];

    /// <summary>True if the server holds only the configuration of a sharded cluster.</summary>
    public bool IsCoordinator { get; init; }

    /// <summary>A clause on what keeps the server from serving, such as "knows no primary". Null if nothing.</summary>
    public string? Pending { get; init; }

    /// <summary>The reason why the server said nothing about itself. Null if it responded.</summary>
    public Unknown? Silence { get; private init; }

    /// <summary>Set if the server describes itself to anybody, but would refuse this client's requests.</summary>
    public Unknown? Refusal { get; init; }

    public RoleObservation Observation => new(IsFenced ? NodeRole.Fenced : Role.Value)
    {
        Term = Term.IsKnown ? Term.Value : null, Identity = Process.Value ?? "", Why = Role.Why?.Words,
        Link = Link,
    };

    /// <summary>Describes a server whose answer to the first question was an error.</summary>
    public static ServerDescription Of(Unknown why)
    {
        var silent = new ServerDescription
        {
            Cluster = why, Identity = why, Process = why, Role = why, Term = why, Members = why, Source = why,
            DataDirectory = why, KeepsLog = why,
        };
        return why.Gap switch
        {
            Gap.Starting => silent with { Role = NodeRole.Starting, Pending = $"is still starting ({why.Words})" },
            Gap.Unreachable or Gap.LoginRefused => silent with { Silence = why },
            _ => silent,
        };
    }
}
