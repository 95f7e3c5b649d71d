namespace Testbed.Tests.Unit.Topologies;

/// <summary>A container as its platform shows it. Real projects get the same variables and files.</summary>
internal sealed record ModelContainer(string Service, string Command)
{
    private const string Secret = "/run/secrets/password";

    /// <summary>Its place among all containers, from 1. Its id and its addresses follow from that.</summary>
    public int Number { get; private init; }

    /// <summary>The indexes of its database and of the member that it runs, or null.</summary>
    public int[]? Runs { get; private init; }

    public string[] Variables { get; private init; } = [];

    /// <summary>The text of each file, or null for one that cannot be read.</summary>
    public Dictionary<string, string?> Files { get; private init; } = [];

    public int[] Ports { get; private init; } = [];

    public string Id => $"c{Number:x11}".PadRight(64, 'f');

    public string InnerAddress => $"10.9.0.{Number}";

    public static List<ModelContainer> AllOf(Topology topology)
    {
        List<ModelContainer> all =
        [
            .. topology.Databases.SelectMany((database, index) => database.Members.Select(
                (member, number) => Of(database, member) with { Runs = [index, number] })),
            .. topology.Fronts.GroupBy(each => each.Program).Select(fronts => ProxyOf(topology.Main, [.. fronts])),
        ];
        if (topology.Application is { } application)
        {
            all.Add(new("web", "node server.js") { Variables = application.Variables, Ports = [8080] });
        }

        return [.. all.Select((each, index) => each with { Number = index + 1 })];
    }

    private static ModelContainer Of(Database database, Member member)
    {
        if (member.Part == Part.Sentinel)
        {
            return new(member.Service, "redis-sentinel *:26379 [sentinel]") { Ports = [26379] };
        }

        var command = database.Product switch
        {
            Product.Postgres => database.UsesPatroni ? "/usr/bin/python3 /usr/bin/patroni /etc/patroni.yml" : "postgres",
            Product.MySql => "mysqld",
            Product.MariaDb => "mariadbd",
            Product.Redis => database.Login == LoginPlace.ConfigFile ? "redis-server /etc/redis.conf" : "redis-server",
            Product.MongoDb => member.Part == Part.Router ? "mongos" : "mongod --port 27017",
            _ => "etcd",
        };
        Dictionary<string, string?> files = [];
        var isUnreadable = database.Login == LoginPlace.UnreadableFile;
        if (database.UsesPatroni)
        {
            files["/etc/patroni.yml"] = isUnreadable ? null : PatroniFile(database, member);
        }
        else if (database.Login is LoginPlace.SecretFile or LoginPlace.UnreadableFile)
        {
            files[Secret] = isUnreadable ? null : database.Password + "\n";
        }
        else if (database.Login == LoginPlace.ConfigFile)
        {
            files["/etc/redis.conf"] = $"requirepass {database.Password}\n";
        }

        return new(
            member.Service, command) { Variables = [.. VariablesOf(database)], Files = files, Ports = [database.Port] };
    }

    private static IEnumerable<string> VariablesOf(Database database)
    {
        var prefix = database.Product == Product.MariaDb ? "MARIADB" : "MYSQL";
        var (user, password) = database switch
        {
            { UsesPatroni: true } => (null, "PATRONI_SUPERUSER_PASSWORD"),
            { Product: Product.Postgres, HasAdmin: true } => (null, "POSTGRES_PASSWORD"),
            { Product: Product.Postgres } => ("POSTGRESQL_USERNAME", "POSTGRESQL_PASSWORD"),
            { IsMySql: true, HasAdmin: true } => (null, prefix + "_ROOT_PASSWORD"),
            { IsMySql: true } => (prefix + "_USER", prefix + "_PASSWORD"),
            { Product: Product.Redis } => (database.HasAdmin ? null : "REDIS_USER", "REDIS_PASSWORD"),
            { Product: Product.MongoDb, HasAdmin: true } => ("MONGO_INITDB_ROOT_USERNAME", "MONGO_INITDB_ROOT_PASSWORD"),
            { Product: Product.MongoDb } => ("MONGODB_USERNAME", "MONGODB_PASSWORD"),
            _ => ((string?)null, "ETCD_ROOT_PASSWORD"),
        };
        var hasSecret = database is { Login: LoginPlace.SecretFile or LoginPlace.UnreadableFile, UsesPatroni: false };
        if (hasSecret || database.Login == LoginPlace.Variable)
        {
            yield return hasSecret ? $"{password}_FILE={Secret}" : $"{password}={database.Password}";
            if (user is not null)
            {
                yield return $"{user}={database.User}";
            }
        }

        if (database is { NamesDatabase: true, UsesPatroni: false, Product: not (Product.Redis or Product.Etcd) })
        {
            var name = database.Product switch { Product.Postgres => "POSTGRES_DB", Product.MongoDb => "MONGODB_DATABASE", _ => prefix + "_DATABASE" };
            yield return $"{name}={Database.Name}";
        }
    }

    private static string PatroniFile(Database database, Member member)
    {
        var method = database.Login == LoginPlace.NoPassword ? "trust" : "md5";
        var password = database.Login == LoginPlace.ConfigFile ? $"\n      password: {Database.AdminPassword}" : "";
        return $$"""
            scope: shop
            name: {{member.Service}}
            etcd3:
              host: etcd:2379
            restapi: {listen: "0.0.0.0:8008", connect_address: "{{member.Service}}:8008"}
            bootstrap:
              dcs: {ttl: 8, loop_wait: 1, retry_timeout: 3, postgresql: {use_pg_rewind: true} }
              initdb: [data-checksums, no-sync]
              pg_hba: [host replication all all trust, host all all 127.0.0.1/32 trust, host all all all {{method}}]
            postgresql:
              listen: 0.0.0.0:5432
              connect_address: {{member.Service}}:5432
              data_dir: /var/lib/postgresql/data/node
              pgpass: /tmp/pgpass
              basebackup: {checkpoint: fast}
              authentication:
                replication: {username: copier, password: pw-of-copier}
                superuser:
                  username: postgres{{password}}

            """;
    }

    private static ModelContainer ProxyOf(Database database, Front[] fronts)
    {
        var proxy =
            new ModelContainer(fronts[0].Program, fronts[0].Program) { Ports = [.. fronts.Select(each => each.Port)] };
        if (proxy.Service != "haproxy")
        {
            return proxy;
        }

        List<string> lines = ["defaults", "timeout connect 1s", "timeout client 1h", "timeout server 1h", "timeout check 1s"];
        foreach (var front in fronts)
        {
            lines.AddRange([$"frontend in{front.Port}", $"bind *:{front.Port}", $"default_backend out{front.Port}", $"backend out{front.Port}"]);
            lines.AddRange(ChecksOf(database, front.Route));
            lines.AddRange(front.Targets.Select((target, index) =>
                $"server s{target} {database.Members[target].Service}:{database.Port}" + (front.Route == Route.Backup && index > 0 ? " backup" : "")));
        }

        return proxy with { Command = "haproxy -f /etc/haproxy.cfg", Files = new() { ["/etc/haproxy.cfg"] = string.Join('\n', lines) + "\n" } };
    }

    private static string[] ChecksOf(Database database, Route route)
    {
        const string check = "default-server check inter 500ms fall 2 rise 1 on-marked-down shutdown-sessions";
        var wantsPrimary = route == Route.Primary;
        return route switch
        {
            Route.Fixed => [],
            Route.RoundRobin or Route.Backup => ["balance roundrobin", database.IsMySql ? "option mysql-check" : "", check],
            _ when database.UsesPatroni => [$"option httpchk GET /{(wantsPrimary ? "primary" : "replica")}", check + " port 8008"],
            _ =>
            [
                "option tcp-check", $@"tcp-check send AUTH\ {Database.AdminPassword}\r\nINFO\ replication\r\n",
                $"tcp-check expect string role:{(wantsPrimary ? "master" : "slave")}", check,
            ],
        };
    }
}
