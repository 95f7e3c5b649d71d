using System.Globalization;
using System.Net.Sockets;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Resp;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>A connection that has logged in.</summary>
/// <param name="Via">The proxy's port through which it goes, or null.</param>
internal sealed record ModelConnection(ModelServer Server, Rights Rights, Front? Via)
{
    public int Restarts { get; } = Server.Restarts;

    public ModelAnswers Answers => new(Server, Rights);
}

/// <summary>The clusters and proxies of a topology, as clients reach them. It opens no socket.</summary>
internal sealed class ModelNetwork : IServerAccess
{
    private static readonly StoreFault NoConnection = new("no connection", NothingDone: true) { IsUnreachable = true };

    private readonly Dictionary<Front, int> _turns = [];

    public ModelNetwork(Topology topology, TimeProvider time)
    {
        (Topology, Time, Containers) = (topology, time, ModelContainer.AllOf(topology));
        Clusters = [.. topology.Databases.Select((_, index) => new ModelCluster(topology, index, Containers, time))];
    }

    public Topology Topology { get; }

    public TimeProvider Time { get; }

    public List<ModelContainer> Containers { get; }

    public List<ModelCluster> Clusters { get; }

    /// <summary>The services and ports through which writes were acknowledged.</summary>
    public HashSet<string> UsedEntrances { get; } = [];

    /// <summary>The containers in whose Pods the harness has run a command.</summary>
    public HashSet<ModelContainer> Entered { get; } = [];

    public TimeSpan RoundTrip => TimeSpan.FromMilliseconds(Topology.RoundTripMillis);

    /// <param name="way">Distinguishes several ways to one port, such as a tunnel.</param>
    public static string AddressOf(ModelContainer container, int port, int way = 0) => $"127.77.{way}.{container.Number}:{port}";

    public (ModelContainer Container, int Port) Find(string address)
    {
        var parts = address.Split('.', ':');
        Assert.True(parts is ["127", "77", _, _, _], $"the harness dialled {address}, which is no container's");
        return (Containers[int.Parse(parts[3], CultureInfo.InvariantCulture) - 1],
            int.Parse(parts[4], CultureInfo.InvariantCulture));
    }

    /// <summary>In a Pod, the id of a container begins with the Pod's name.</summary>
    public ModelContainer ContainerOf(string id) => Containers.Single(each => each.Id == id.Split('/')[^1]);

    public ModelServer? ServerIn(ModelContainer container) =>
        container.Runs is [var cluster, var member] ? Clusters[cluster].Servers[member] : null;

    public IKvClient Connect(ClientKind kind, ExternalClientOptions options) => new ModelClient(this, kind, options);

    public INodeQueries OpenQueries(ClientKind kind, ExternalClientOptions options) =>
        new ModelQueries(this, kind, options);

    /// <summary>Throws <see cref="StoreFaultException"/> if the connection or the login fails.</summary>
    public async Task<ModelConnection> DialAsync(
        ClientKind kind, string address, IReadOnlyDictionary<string, string> settings, CancellationToken cancel)
    {
        var (container, port) = Find(address);
        var front = Array.Find(Topology.Fronts, each => each.Program == container.Service && each.Port == port);
        var server = front is not null ? Choose(front) : container.Ports.Contains(port) ? ServerIn(container) : null;
        await Task.Delay(2 * RoundTrip, Time, cancel);
        var usesTls = settings.GetValueOrDefault("tls_ca") is [_, ..];
        if (server is null or { Health: Health.Down } || server.Cluster.Database.Kind != kind
            || usesTls != server.Cluster.Database.RequiresTls)
        {
            throw new StoreFaultException(NoConnection);
        }

        var connection = new ModelConnection(server, LogIn(server, front, settings), front);
        await ExchangeAsync(connection, cancel);
        return connection;
    }

    /// <summary>
    /// Lets a request travel. It hangs while the server is paused, and throws if the connection is gone.
    /// </summary>
    public async Task ExchangeAsync(ModelConnection connection, CancellationToken cancel)
    {
        var server = connection.Server;
        await Task.Delay(RoundTrip, Time, cancel);
        while (server.Health == Health.Paused && IsKept())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), Time, cancel);
        }

        if (server.Health == Health.Down || server.Restarts != connection.Restarts || !IsKept())
        {
            throw new StoreFaultException(StoreFault.Broken with { NothingDone = true });
        }

        bool IsKept() => connection.Via is not { } front || PassesCheck(front, server);
    }

    public async Task<string> SendAsync(
        ClientKind kind, ExternalClientOptions options, string? request, CancellationToken cancel)
    {
        var (container, _) = Find(options.Nodes[0]);
        if (request is null)
        {
            return ServerIn(container) is { Health: Health.Down } ? throw new SocketException((int)SocketError.ConnectionRefused) : "";
        }

        try
        {
            return ReplyTo(request, await DialAsync(kind, options.Nodes[0], options.Settings, cancel));
        }
        catch (StoreFaultException e) when (e.Fault.Mistake is not null)
        {
            return kind == ClientKind.Resp ? "-NOAUTH Authentication required." : """{"health":"true"}""";
        }
        catch (StoreFaultException)
        {
            throw new IOException("the connection was closed");
        }
    }

    public string? TlsMismatch(string address, ClientSecurity security) =>
        (ServerIn(Find(address).Container)?.Cluster.Database.RequiresTls, security.UsesTls) switch
        {
            (true, false) => $"{address} expects TLS; set the client setting 'tls' or 'tls_ca'",
            (false, true) => $"{address} does not speak TLS, which the client setting 'tls' requires",
            _ => null,
        };

    /// <summary>Answers the bundled probes of Redis and etcd.</summary>
    private static string ReplyTo(string request, ModelConnection connection)
    {
        var server = connection.Server;
        if (server.Cluster.Database.Product == Product.Etcd)
        {
            var isHealthy = server.Health == Health.Up && server.Cluster.Elected(server).Health == Health.Up;
            return $$"""{"health":"{{(isHealthy ? "true" : "false")}}","etcdserver":"3.4.23"}""";
        }

        var info = server.Member.Part == Part.Sentinel ? "$0\r\n" : connection.Answers.To(RespDescriber.Info).Value;
        var pong = request.Contains("PING", StringComparison.Ordinal) ? "+PONG\r\n" : "";
        return pong + (info ?? "-NOPERM no permission\r\nrole\r\n$6\r\n" + (server.IsPrimary ? "master" : "replica"));
    }

    private static Rights LogIn(ModelServer server, Front? front, IReadOnlyDictionary<string, string> settings)
    {
        var database = server.Cluster.Database;
        var login = (User: settings.GetValueOrDefault("user", ""), Password: settings.GetValueOrDefault("password", ""));
        if (database.Login == LoginPlace.NoPassword || server.Member.Part == Part.Sentinel)
        {
            return Rights.Admin;
        }

        if (login.Password.Length == 0 && database.Product is Product.MongoDb or Product.Etcd)
        {
            return Rights.Anonymous;
        }

        // The users of a sharded MongoDB are on its configuration servers, and an arbiter has none.
        var hasUsers = server.Member.Part != Part.Arbiter
            && !(database is { Product: Product.MongoDb, Layout: Layout.Sharded } && server.Member.Part == Part.Data);
        if (front?.OwnUser is { } own)
        {
            login = login.User == own ? (database.User, login.Password) : default;
        }

        login.User = login.User == "default" ? "" : login.User;
        if (hasUsers
            && (login == (database.Admin, Database.AdminPassword) || login == (Database.Clerk, Database.ClerkPassword)))
        {
            return login.User == Database.Clerk ? Rights.Clerk : Rights.Admin;
        }

        throw new StoreFaultException(new StoreFault("login failed", NothingDone: true, IsTransient: false)
        {
            Words = "wrong login", Mistake = "refused the login; " + StoreFault.PasswordAdvice,
        });
    }

    private ModelServer? Choose(Front front)
    {
        var healthy = front.Targets.Select(index => Clusters[0].Servers[index]).Where(each => PassesCheck(front, each))
            .ToList();
        var turn = _turns[front] = _turns.GetValueOrDefault(front, -1) + 1;
        return healthy.Count == 0 ? null : healthy[front.Route == Route.Backup ? 0 : turn % healthy.Count];
    }

    private static bool PassesCheck(Front front, ModelServer server)
    {
        var isNoticed = !server.Responds && server.Cluster.Now - server.ChangedAt >= server.Cluster.Detection / 2;
        return front.Route switch
        {
            Route.Fixed => true,
            Route.Primary => server.IsPrimary && !isNoticed,
            Route.Replicas => !server.IsPrimary && !isNoticed,
            _ => !isNoticed,
        };
    }
}
