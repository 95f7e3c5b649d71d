namespace Testbed.Tests.Unit.Topologies;

/// <summary>Draws the topology of a seed. A choice that is listed twice is twice as likely.</summary>
internal sealed class TopologyGenerator(int seed)
{
    private const string LongProject = "shop-backend-feature-1234-retry-checkout-after-a-failover";

    private readonly Random _random = new(seed);

    public Topology Draw()
    {
        var main = DrawDatabase();
        var isScaled = main.Members.DistinctBy(each => each.Service).Count() < main.Members.Length;
        var fronts = isScaled || main.RequiresTls ? [] : DrawFronts(main);
        var hasApplication = main.Login == LoginPlace.Application || Chance(55);
        return new Topology(seed, isScaled || Chance(10) ? LongProject : "shop", [main, .. DrawOthers(main)], fronts, DrawFault(main))
        {
            Application = hasApplication ? DrawApplication(main, fronts) : null,
            RoundTripMillis = Chance(85) ? 1 : Pick(20, 80, 200, 400),
            DetectionMillis = _random.Next(2000, 8000),
        };
    }

    /// <summary>Draws the same databases, and a Service that suits them or, now and then, is the wrong one.</summary>
    public Topology DrawInPods()
    {
        var topology = Draw();
        var main = topology.Main;
        var kind = main switch
        {
            _ when topology.Fronts is [{ Route: Route.Primary or Route.Backup }, ..] => ServiceKind.Proxy,
            { Product: Product.MongoDb, Layout: Layout.Sharded } => ServiceKind.Routers,
            { Product: Product.MongoDb or Product.Etcd } or { Layout: Layout.Sharded } => ServiceKind.Headless,
            { Product: Product.Redis, Layout: Layout.Elected } when Chance(70) => ServiceKind.Sentinels,
            { Layout: Layout.Star or Layout.Elected } when Chance(15) => ServiceKind.Replicas,
            _ => Pick(ServiceKind.Primary, ServiceKind.Primary, ServiceKind.Headless),
        };

        // Only a manager that elects a primary also moves the Service's endpoint.
        int[] all = [.. Enumerable.Range(0, main.Members.Count(each => each.HoldsData))];
        var service = main.Layout == Layout.Elected
            ? new Front(PodSetup.Name, main.Port, Route.Primary, all)
            : new Front(PodSetup.Name, main.Port, Route.Fixed, [0]);
        var pods = new PodSetup(kind, Chance(50), TimeSpan.FromSeconds(Pick(1, 10, 10)))
        {
            IsScattered = Chance(25), ReadyDelay = TimeSpan.FromSeconds(Pick(0, 6)), HasSidecar = Chance(25),
            HidesProcesses = Chance(30), GuardsApplication = Chance(25),
        };
        if (main.Product == Product.Redis && Chance(50))
        {
            main = main with { IsCache = true, HasSnapshots = Chance(75) };
        }

        main = main with { DelaysFlush = main.IsMySql && Chance(25) };

        // Without a shell, no connection can be seen, and no file can be read.
        if (main is { Product: Product.Etcd, Login: LoginPlace.NoPassword or LoginPlace.Variable } && !pods.IsScattered)
        {
            pods = pods with { BareImage = Pick(null, "coreos/etcd:v3.5", "mirrored-coreos-etcd:v3.5") };
        }

        // An operator points the Service at any one member of a Galera cluster, and moves it if that fails.
        if (main.Layout == Layout.Galera)
        {
            service = service with { Route = Route.Backup, Targets = [.. all.Reverse()] };
        }

        return topology with
        {
            Databases = [main, .. topology.Databases[1..]],
            Fronts = kind == ServiceKind.Primary ? [.. topology.Fronts, service] : topology.Fronts, Pods = pods,
        };
    }

    private Database DrawDatabase()
    {
        var product = Pick(
            Product.Postgres, Product.Postgres, Product.Postgres, Product.MySql, Product.MySql, Product.MariaDb,
            Product.MariaDb, Product.Redis, Product.Redis, Product.MongoDb, Product.MongoDb, Product.Etcd);
        var layout = Chance(8) ? Layout.Single : product switch
        {
            Product.Postgres => Pick(Layout.Star, Layout.Chain, Layout.Elected, Layout.Elected, Layout.Elected),
            Product.MySql => Pick(Layout.Star, Layout.Star, Layout.Chain, Layout.Circle, Layout.Elected),
            Product.MariaDb => Pick(Layout.Star, Layout.Chain, Layout.Circle, Layout.Circle, Layout.Galera),
            Product.Redis => Pick(Layout.Star, Layout.Chain, Layout.Elected, Layout.Elected, Layout.Sharded),
            Product.MongoDb => Pick(Layout.Elected, Layout.Sharded),
            _ => Layout.Elected,
        };
        var database = new Database(product, layout, [], LoginPlace.Variable);
        var hasFile = database.UsesPatroni || product == Product.Redis;
        var login = Pick(
            LoginPlace.Variable, LoginPlace.Variable, LoginPlace.Variable, LoginPlace.Variable, LoginPlace.NoPassword,
            hasFile ? LoginPlace.ConfigFile : LoginPlace.SecretFile,
            hasFile ? LoginPlace.ConfigFile : LoginPlace.SecretFile,
            LoginPlace.Application, Pick(LoginPlace.Nowhere, LoginPlace.UnreadableFile));
        var mayLackRights = product != Product.Etcd
            && (login == LoginPlace.Application
            || (login is LoginPlace.Variable or LoginPlace.SecretFile && !database.UsesPatroni));
        return database with
        {
            Members = DrawMembers(database), Login = login, HasAdmin = !(mayLackRights && Chance(25)),
            RequiresTls = Chance(10) && product is Product.Redis or Product.MongoDb or Product.Etcd,
            NamesDatabase = !database.IsMySql || Chance(85),
        };
    }

    private Member[] DrawMembers(Database database)
    {
        var mayScale = database is { Product: Product.Redis or Product.Postgres, Layout: Layout.Star }
            or { Product: Product.Redis, Layout: Layout.Elected };
        var names = mayScale && Chance(25) ? ["main", "copy", "copy"]
            : Pick<string[]>(["db1", "db2", "db3"], ["source", "replica", "archive"], ["node-c", "node_a", "node-b"]);
        var needsMajority = database.Layout is Layout.Elected or Layout.Galera
            && database.Product is not (Product.Postgres or Product.Redis);
        var count = needsMajority || names[1] == names[2] || database.Layout == Layout.Chain ? 3 : Pick(2, 2, 3);
        var isWritable = database.IsMySql && database.Layout != Layout.Elected && Chance(60);
        Member[] members = database.Layout switch
        {
            Layout.Single => [new(names[0])],
            Layout.Sharded => database.Product == Product.Redis ? RedisShards() : MongoShards(),
            Layout.Galera => [.. names.Select(name => new Member(name))],
            Layout.Circle => [.. names[..count].Select((name, index) =>
                new Member(name, Source: (index + count - 1) % count) { IsReadOnly = index > 0 && !isWritable })],
            _ => [new(names[0]), .. names[1..count].Select((name, index) =>
                new Member(name, Source: database.Layout == Layout.Chain ? index : 0) { IsReadOnly = !isWritable })],
        };
        if (database is { Product: Product.MongoDb, Layout: Layout.Elected } && Chance(25))
        {
            members[2] = members[2] with { Part = Part.Arbiter };
        }

        return database is { Product: Product.Redis, Layout: Layout.Elected }
            ? [.. members, .. Enumerable.Range(1, 3).Select(number => new Member($"sentinel{number}", Part.Sentinel))] : members;
    }

    private static Member[] RedisShards() =>
        [.. Enumerable.Range(0, 6).Select(index => new Member($"redis{index}", Source: index < 3 ? null : index - 3, Shard: index % 3))];

    private Member[] MongoShards()
    {
        var shards = Pick(0, 1, 2, 2);
        var size = Pick(1, 3);
        List<Member> members = [new("config", shards == 0 || Chance(20) ? Part.ConfigShard : Part.Config)];
        for (var shard = 1; shard <= shards; shard++)
        {
            var first = members.Count;
            members.AddRange(Enumerable.Range(0, size).Select(index =>
                new Member($"shard{shard}-{index}", Source: index == 0 ? null : first, Shard: shard)));
        }

        return [.. members, new("router", Part.Router)];
    }

    private Front[] DrawFronts(Database database)
    {
        if (database.Product is Product.MongoDb or Product.Etcd || database.Layout == Layout.Sharded || Chance(35))
        {
            return [];
        }

        int[] all = [.. Enumerable.Range(0, database.Members.Count(each => each.HoldsData))];
        Front[] fixedPorts = [.. all.Select(index => new Front("haproxy", 5001 + index, Route.Fixed, [index]))];
        Front Only(Route route, int[] targets) => new("haproxy", Pick(database.Port, 5000), route, targets);
        var reads = new Front("haproxy", 5009, Route.RoundRobin, all);
        var isEveryWritable = database.Layout is Layout.Galera or Layout.Circle
            && database.Members.All(each => !each.IsReadOnly);
        var fronts = database switch
        {
            { Layout: Layout.Single } => [Only(Route.Fixed, [0])],
            { Layout: Layout.Elected, IsMySql: true } => Pick(fixedPorts, [new("mysqlrouter", 6446, Route.Primary, all)]),
            { Layout: Layout.Elected } => Pick(
                fixedPorts, [Only(Route.Primary, all)],
                [Only(Route.Primary, all), reads with { Route = Route.Replicas }],
                [Only(Route.Primary, all), .. fixedPorts]),
            _ when isEveryWritable => Pick(
                fixedPorts, [Only(Route.Backup, all)], [Only(Route.Backup, [.. all.Reverse()])],
                [Only(Route.RoundRobin, all)]),
            { IsMySql: true } => Pick(fixedPorts, [Only(Route.Backup, all)], [Only(Route.Fixed, [0]), reads]),
            _ => Pick(fixedPorts, [Only(Route.Fixed, [0])], [Only(Route.Fixed, [0]), reads]),
        };
        if (database.Product != Product.Postgres || !Chance(30))
        {
            return fronts;
        }

        // A pooler goes where the port for writes does.
        var ownUser = database.Login != LoginPlace.NoPassword && Chance(30) ? "tenant.clerk" : null;
        var pooler = fronts[0] with { Program = "pgbouncer", Port = 6432, OwnUser = ownUser };
        return pooler.Route == Route.Fixed ? [pooler] : [pooler, .. fronts];
    }

    private IEnumerable<Database> DrawOthers(Database main)
    {
        if (main.UsesPatroni)
        {
            yield return new(Product.Etcd, Layout.Single, [new("etcd")], LoginPlace.NoPassword) { IsStateKeeper = true };
        }

        if (main.Product != Product.Redis && Chance(25))
        {
            yield return new(Product.Redis, Layout.Single, [new("cache")], LoginPlace.NoPassword) { IsCache = true };
        }

        if (Chance(6))
        {
            yield return new(Product.Postgres, Layout.Single, [new("reports")], LoginPlace.Variable);
        }
    }

    private Fault DrawFault(Database main)
    {
        if (main.Members.Count(each => each.HoldsData) == 1)
        {
            return Pick(Fault.KillFailover, Fault.KillFailover, Fault.None);
        }

        var hasReplica =
            main.Members.Any(each => each.Source is not null && (each.IsReadOnly || main.Layout != Layout.Circle));
        return Pick(
            Fault.KillFailover, Fault.KillFailover, Fault.KillFailover, Fault.KillFailover, Fault.PauseFailover,
            main.Layout is Layout.Elected or Layout.Galera ? Fault.PartitionFailover : Fault.KillFailover,
            hasReplica ? Fault.KillPrimary : Fault.KillFailover,
            Pick(Fault.None, hasReplica ? Fault.KillReplica : Fault.None));
    }

    private Application DrawApplication(Database main, Front[] fronts)
    {
        string[] Of(Part part, int port) => [.. main.Members.Where(each => each.Part == part).Select(each => $"{each.Service}:{port}").Distinct()];
        var servers = Of(Part.Data, main.Port);
        var front = fronts.Length > 0 && Chance(85) ? fronts[0] : null;
        var addresses = main switch
        {
            _ when front is not null => [$"{front.Program}:{front.Port}"],
            { Product: Product.MongoDb, Layout: Layout.Sharded } => Of(Part.Router, main.Port),
            { Product: Product.Redis, Layout: Layout.Elected } when Chance(80) => Of(Part.Sentinel, 26379),
            { Product: not Product.Redis, Layout: Layout.Elected or Layout.Galera } when Chance(80) => servers,
            _ => servers[..1],
        };
        var user = front?.OwnUser ?? main.User;
        var password = main.Login is LoginPlace.NoPassword or LoginPlace.Nowhere or LoginPlace.UnreadableFile ? "" : main.Password;
        List<string> variables = ["NODE_ENV=production", "API_URL=http://web:8080/v1", .. Spell(main, addresses, user, password)];
        if (servers.Length > 1 && main.Layout is Layout.Star or Layout.Chain && Chance(30))
        {
            variables.Insert(0, $"ANALYTICS_URL={UrlOf(main, servers[1..2], main.User, password)}");
        }

        return new Application(addresses, [.. variables]);
    }

    /// <summary>Writes a connection as one of the usual frameworks would have it.</summary>
    private string[] Spell(Database main, string[] addresses, string user, string password)
    {
        string[] url = [$"DATABASE_URL={UrlOf(main, addresses, user, password)}"];
        if (!main.Kind.Server!.Scheme.IsSql)
        {
            return url;
        }

        var jdbc = $"jdbc:{(main.IsMySql ? "mysql" : "postgresql")}://{string.Join(',', addresses)}/{Database.Name}";
        string[] spring = [$"SPRING_DATASOURCE_URL={jdbc}", $"SPRING_DATASOURCE_USERNAME={user}", $"SPRING_DATASOURCE_PASSWORD={password}"];
        if (addresses is not [var only] || only.Split(':') is not [var host, var port])
        {
            return Pick(url, spring);
        }

        var adoNet = main.IsMySql ? $"Server={host};Port={port};User ID={user}" : $"Host={host};Port={port};Username={user}";
        return Pick(
            url, [url[0] + "?no_such_option=1"], spring, [$"ConnectionStrings__Shop={adoNet};Password={password};Database={Database.Name}"],
            [$"DB_HOST={host}", $"DB_PORT={port}", $"DB_USER={user}", $"DB_PASSWORD={password}", $"DB_NAME={Database.Name}"]);
    }

    private static string UrlOf(Database main, string[] addresses, string user, string password)
    {
        var login = password.Length > 0 ? $"{user}:{password}@" : main.Kind.Server!.Scheme.IsSql ? user + "@" : "";
        var path = main.Product switch
        {
            Product.Redis or Product.Etcd => "",
            Product.MongoDb when main.HasAdmin => $"/{Database.Name}?authSource=admin",
            _ => "/" + Database.Name,
        };
        return $"{main.Kind.Server!.Scheme.Name}://{login}{string.Join(',', addresses)}{path}";
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
