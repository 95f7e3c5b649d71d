using System.Text.Json.Serialization;
using Testbed.Clients;

namespace Testbed.Tests.Unit.Topologies;

internal enum Product { Postgres, MySql, MariaDb, Redis, MongoDb, Etcd }

internal enum Layout
{
    Single,

    /// <summary>All replicas follow the first member, and nothing promotes one.</summary>
    Star,
    Chain,
    Circle,

    /// <summary>Patroni, Sentinels or the members themselves elect a successor.</summary>
    Elected,
    Galera,
    Sharded,
}

internal enum Part { Data, Arbiter, Config, ConfigShard, Router, Sentinel }

/// <summary>The place from which a database's password can be learnt.</summary>
internal enum LoginPlace { NoPassword, Variable, SecretFile, ConfigFile, Application, UnreadableFile, Nowhere }

/// <summary>The servers among which a proxy chooses for a new connection.</summary>
internal enum Route { Primary, Replicas, Fixed, RoundRobin, Backup }

internal enum Fault { None, KillFailover, PauseFailover, PartitionFailover, KillPrimary, KillReplica }

/// <param name="Source">The index of the member that it replicates at first, or null.</param>
internal sealed record Member(string Service, Part Part = Part.Data, int? Source = null, int Shard = 0)
{
    public bool IsReadOnly { get; init; } = Source is not null;

    [JsonIgnore]
    public bool HoldsData => Part is Part.Data or Part.ConfigShard;
}

/// <param name="Targets">The indexes of members of the first database.</param>
internal sealed record Front(string Program, int Port, Route Route, int[] Targets)
{
    /// <summary>The only user of a pooler, if the database does not know it.</summary>
    public string? OwnUser { get; init; }
}

internal sealed record Database(Product Product, Layout Layout, Member[] Members, LoginPlace Login)
{
    public const string AdminPassword = "pw-of-admin";
    public const string ClerkPassword = "pw-of-clerk";
    public const string Clerk = "clerk";
    public const string Name = "shop";

    /// <summary>False if the project has only the login of a user without special rights.</summary>
    public bool HasAdmin { get; init; } = true;

    public bool RequiresTls { get; init; }

    /// <summary>False if no variable of a MySQL server names a database.</summary>
    public bool NamesDatabase { get; init; } = true;

    public bool IsCache { get; init; }

    /// <summary>True for a Redis that has no log, but save points.</summary>
    public bool HasSnapshots { get; init; }

    /// <summary>True for a MySQL server that flushes its log only once a second, and when it shuts down.</summary>
    public bool DelaysFlush { get; init; }

    /// <summary>True for the etcd in which Patroni keeps its state.</summary>
    public bool IsStateKeeper { get; init; }

    public int Port => Product switch
    {
        Product.Postgres => 5432,
        Product.Redis => 6379,
        Product.MongoDb => 27017,
        Product.Etcd => 2379,
        _ => 3306,
    };

    public string Admin => Product switch { Product.Postgres => "postgres", Product.Redis => "", _ => "root" };

    public string User => HasAdmin ? Admin : Clerk;

    public string Password => HasAdmin ? AdminPassword : ClerkPassword;

    [JsonIgnore]
    public bool IsMySql => Product is Product.MySql or Product.MariaDb;

    [JsonIgnore]
    public bool UsesPatroni => this is { Product: Product.Postgres, Layout: Layout.Elected };

    [JsonIgnore]
    public ClientKind Kind => Product switch
    {
        Product.Postgres => ClientKind.Postgres,
        Product.Redis => ClientKind.Resp,
        Product.MongoDb => ClientKind.MongoDb,
        Product.Etcd => ClientKind.Etcd,
        _ => ClientKind.MySql,
    };
}

/// <param name="Addresses">The addresses through which it writes.</param>
internal sealed record Application(string[] Addresses, string[] Variables);

/// <summary>The Pods to which a Service leads.</summary>
internal enum ServiceKind { Primary, Proxy, Sentinels, Routers, Headless, Replicas }

/// <param name="IsChart">True if each part of a database has its own controller, and all share a label.</param>
/// <param name="ReturnTime">The time after which Kubernetes has replaced a deleted Pod.</param>
internal sealed record PodSetup(ServiceKind Service, bool IsChart, TimeSpan ReturnTime)
{
    public const string Name = "entry";

    /// <summary>True if no two Pods share a label or a controller, so that only connections relate them.</summary>
    public bool IsScattered { get; init; }

    /// <summary>The time after its server is back at which a replacement becomes Ready.</summary>
    public TimeSpan ReadyDelay { get; init; }

    /// <summary>True if each server has a sidecar with the same image, whose script names the server.</summary>
    public bool HasSidecar { get; init; }

    /// <summary>True if the server is process 1 of its container, and so cannot be paused.</summary>
    public bool HidesProcesses { get; init; }

    /// <summary>True if the cluster refuses to run a command in the application's Pod.</summary>
    public bool GuardsApplication { get; init; }

    /// <summary>The image of servers that have no shell and name only their data directory, or null.</summary>
    public string? BareImage { get; init; }
}

/// <summary>A user's project and question.</summary>
/// <param name="Databases">The first is the one that the user means.</param>
internal sealed record Topology(int Seed, string Project, Database[] Databases, Front[] Fronts, Fault Fault)
{
    public Application? Application { get; init; }

    /// <summary>Null for a Compose project.</summary>
    public PodSetup? Pods { get; init; }

    public int RoundTripMillis { get; init; } = 1;

    /// <summary>The time after which the cluster or a proxy acts on a failure.</summary>
    public int DetectionMillis { get; init; } = 3000;

    [JsonIgnore]
    public Database Main => Databases[0];

    /// <summary>True if the project's containers have all that a client needs.</summary>
    public bool HasUsableLogin =>
        Main is { RequiresTls: false, Login: not (LoginPlace.Nowhere or LoginPlace.UnreadableFile) }
        && (Main.NamesDatabase || Application is not null);

    public string Command => $"harness run {Way} --yes --rate 20 --records 10 --warmup 0s " + Fault switch
    {
        Fault.None => "--duration 2s",
        Fault.KillFailover => $"--failovers 1 --failover-wait {Wait}",
        Fault.PauseFailover => $"--failovers 1 --failover-wait {Wait} --failover-by pause",
        Fault.PartitionFailover => $"--failovers 1 --failover-wait {Wait} --failover-by partition",
        Fault.KillPrimary when Pods is not null => "--fault delete:primary@4s --workload a --duration 25s",
        Fault.KillReplica when Pods is not null => "--fault delete:replica@4s --duration 25s",
        Fault.KillPrimary => "--kill 1 --kill-role primary --workload a --duration 12s --failover-wait 15s",
        _ => "--kill 1 --kill-role replica --duration 12s",
    };

    private string Way => Pods is null ? "--compose " + Project : "--service " + PodSetup.Name;

    /// <summary>Real elections need this long. Where none takes place, a long wait would only cost time.</summary>
    private string Wait => Main.Layout is Layout.Elected or Layout.Sharded or Layout.Galera ? "25s" : "12s";

    public override string ToString()
    {
        var members = Main.Members.Select(each => each.Service + (each.Source is { } source ? $"<{source}" : "")
            + (each is { Source: not null, IsReadOnly: false } ? "w" : ""));
        var fronts = Fronts.Select(each => $"{each.Program}:{each.Port} {each.Route} {string.Concat(each.Targets)}");
        return $"seed {Seed}: {Main.Product} {Main.Layout} ({string.Join(' ', members)}) [{string.Join(", ", fronts)}], "
            + $"login {Main.Login}{(Main.HasAdmin ? "" : " without rights")}{(Main.RequiresTls ? ", TLS" : "")}, "
            + $"app at {string.Join(',', Application?.Addresses ?? ["-"])}, {Databases.Length} databases, {RoundTripMillis} ms, {Fault} {Pods}";
    }
}
