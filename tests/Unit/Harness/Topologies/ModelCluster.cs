namespace Testbed.Tests.Unit.Topologies;

internal enum Health { Up, Down, Paused, CutOff }

/// <summary>A server of a <see cref="ModelCluster"/>, as it is now.</summary>
internal sealed class ModelServer(ModelCluster cluster, Member member, ModelContainer container)
{
    public ModelCluster Cluster => cluster;

    public Member Member => member;

    public ModelContainer Container => container;

    public Health Health { get; set; }

    /// <summary>The time of the last change of its health, or null.</summary>
    public TimeSpan? ChangedAt { get; set; }

    public ModelServer? Source { get; set; }

    public bool IsReadOnly { get; set; } = member.IsReadOnly;

    public int Term { get; set; } = 1;

    public int Restarts { get; set; }

    public TimeSpan StartedAt { get; set; } = TimeSpan.FromHours(-1) - TimeSpan.FromSeconds(container.Number);

    /// <summary>The latest write of each key. A deletion has no value.</summary>
    public Dictionary<string, (long Number, byte[]? Value)> Data { get; set; } = [];

    public bool Responds => Health is Health.Up or Health.CutOff;

    /// <summary>True if its source's writes reach it.</summary>
    public bool IsLinked => Health == Health.Up && Source?.Health == Health.Up;

    /// <summary>False for a replica that was merely not made read-only.</summary>
    public bool IsPrimary => !IsReadOnly && member.Part is not (Part.Router or Part.Sentinel)
        && (Source is null || cluster.Database.Layout == Layout.Circle);

    public IEnumerable<ModelServer> Replicas => cluster.Servers.Where(each => each.Source == this && each.IsLinked);

    /// <summary>The members of its shard, including itself.</summary>
    public IEnumerable<ModelServer> Peers =>
        cluster.Servers.Where(each =>
            each.Member.Shard == member.Shard && each.Member.Part is not (Part.Router or Part.Sentinel));
}

/// <summary>
/// A database that replicates, elects and loses writes as the real ones do. It records what really happened.
/// </summary>
internal sealed class ModelCluster
{
    /// <summary>Sentinels demote a returning primary only after several of its reports.</summary>
    private static readonly TimeSpan SentinelsPatience = TimeSpan.FromSeconds(10);

    private readonly Topology _topology;
    private readonly TimeProvider _time;
    private readonly long _begun;
    private readonly Dictionary<int, ModelServer> _elected = [];

    public ModelCluster(Topology topology, int index, List<ModelContainer> containers, TimeProvider time)
    {
        (_topology, _time, _begun, Database) = (topology, time, time.GetTimestamp(), topology.Databases[index]);
        Servers = [.. containers.Where(each => each.Runs?[0] == index)
            .Select(each => new ModelServer(this, Database.Members[each.Runs![1]], each))];
        Servers.ForEach(server => server.Source = server.Member.Source is { } source ? Servers[source] : null);
        Servers.FindAll(server => server.IsPrimary).ForEach(server => _elected.TryAdd(server.Member.Shard, server));
    }

    public Database Database { get; }

    public List<ModelServer> Servers { get; }

    public TimeSpan Now => _time.GetElapsedTime(_begun);

    public TimeSpan Detection => TimeSpan.FromMilliseconds(_topology.DetectionMillis);

    public List<(TimeSpan At, ModelServer Server, string Key)> Acknowledged { get; } = [];

    public List<(TimeSpan At, ModelServer Server)> Promotions { get; } = [];

    /// <summary>True once two servers of a shard responded as primaries, of which only one was elected.</summary>
    public bool HadRivals { get; private set; }

    /// <summary>True if a server acknowledged a write that the final primary lacks.</summary>
    public bool HasLostWrites => Acknowledged.Index().Any(write =>
        Elected(write.Item.Server).Data.GetValueOrDefault(write.Item.Key).Number <= write.Index);

    /// <summary>True if a primary needs a majority, so that it steps down when it is cut off.</summary>
    private bool IsFenced => Database.Product is not (Product.Redis or Product.Postgres)
        && Database.Layout is Layout.Elected or Layout.Galera or Layout.Sharded;

    /// <summary>Returns the primary of a server's shard, as the cluster sees it.</summary>
    public ModelServer Elected(ModelServer server) => _elected[server.Member.Shard];

    /// <summary>Redis Cluster spreads the keys. MongoDB keeps an unsharded collection on one shard.</summary>
    public ModelServer OwnerOf(string key)
    {
        var owners = _elected.Values.Where(each => each.Member.HoldsData).ToList();
        return owners[(Database.Product == Product.Redis ? key.Sum(letter => letter) : _topology.Seed) % owners.Count];
    }

    public bool CanCommit(ModelServer server) => server.Health == Health.Up || (server.Responds && !IsFenced);

    public void Write(ModelServer server, string key, byte[]? value)
    {
        Acknowledged.Add((Now, server, key));
        ReachedFrom(server).ForEach(each => each.Data[key] = (Acknowledged.Count, value));
    }

    /// <summary>Only the clean-up deletes, so the numbers stay as evidence of the writes that were kept.</summary>
    public void Delete(ModelServer server, string key) =>
        ReachedFrom(server).ForEach(each => each.Data[key] = (each.Data.GetValueOrDefault(key).Number, null));

    private List<ModelServer> ReachedFrom(ModelServer server)
    {
        List<ModelServer> reached = [server];
        for (var index = 0; index < reached.Count; index++)
        {
            var next = Database.Layout == Layout.Galera
                ? Servers.Where(each => each.Health == Health.Up) : reached[index].Replicas;
            reached.AddRange([.. next.Except(reached)]);
        }

        return reached;
    }

    public void Break(ModelServer server, Health health)
    {
        (server.Health, server.ChangedAt) = (health, Now);
        var since = Now;
        if (Database.Layout is Layout.Elected or Layout.Sharded && Elected(server) == server)
        {
            After(Detection, () => Elect(server, since));
        }

        // Patroni's primary commits alone, until it gives up on its lease some time before another can get that.
        if (Database.UsesPatroni && health == Health.CutOff)
        {
            After(Detection / 2, () => server.IsReadOnly |= server.ChangedAt == since);
        }
    }

    public void Mend(ModelServer server)
    {
        if (server.Health == Health.Down)
        {
            (server.Restarts, server.StartedAt) = (server.Restarts + 1, Now);
        }

        (server.Health, server.ChangedAt) = (Health.Up, Now);
        if (Database.Layout is not (Layout.Elected or Layout.Sharded) || Elected(server) == server)
        {
            server.IsReadOnly &= !Database.UsesPatroni;
            CatchUp();
        }
        else if (Database is { Product: Product.Redis, Layout: Layout.Elected } && server.IsPrimary)
        {
            HadRivals = true;
            After(SentinelsPatience, () => Follow(server));
        }
        else
        {
            Follow(server);
        }
    }

    private void Elect(ModelServer old, TimeSpan since)
    {
        if (old.ChangedAt != since
            || old.Peers.FirstOrDefault(each => each.Health == Health.Up && each.Member.HoldsData) is not { } next)
        {
            return;
        }

        (next.Source, next.IsReadOnly, next.Term) = (null, false, old.Term + 1);
        _elected[old.Member.Shard] = next;
        Promotions.Add((Now, next));
        old.IsReadOnly |= Database.Product != Product.Redis;
        HadRivals |= old is { Health: Health.CutOff, IsPrimary: true };
        old.Peers.Where(each => each != next && each != old).ToList().ForEach(Follow);
    }

    /// <summary>Makes a server a replica of the elected primary. It drops the writes that only it had.</summary>
    private void Follow(ModelServer server)
    {
        var primary = Elected(server);
        (server.Source, server.IsReadOnly, server.Term, server.Data) = (primary, true, primary.Term, new(primary.Data));
    }

    private void CatchUp()
    {
        foreach (var server in Servers.SelectMany(_ => Servers))
        {
            var source = Database.Layout == Layout.Galera
                ? Servers.MaxBy(each => each.Data.Values.Sum(write => write.Number))
                : server.IsLinked ? server.Source : null;
            foreach (var (key, write) in source?.Data.Where(each =>
                each.Value.Number > server.Data.GetValueOrDefault(each.Key).Number) ?? [])
            {
                server.Data[key] = write;
            }
        }
    }

    private void After(TimeSpan delay, Action act) =>
        _time.CreateTimer(_ => act(), null, delay, Timeout.InfiniteTimeSpan);
}
