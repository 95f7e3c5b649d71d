using Testbed.Clients;
using Testbed.Clients.Resp;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;

namespace Testbed.Tests.Unit.Clusters;

public sealed class ProjectDiscoveryTests
{
    private const string PatroniFile = """
        etcd3:
          hosts: [etcd1:2379]
        postgresql:
          authentication:
            replication:
              password: other
              username: copier
            superuser:
              password: "in file"
              username: boss
          listen: 0.0.0.0:5432
        """;

    private static readonly Dictionary<string, string> Files = new()
    {
        ["/run/secrets/pw"] = "se cret\n", ["/etc/redis.conf"] = "# requirepass foobared\nrequirepass \"con f\"\n",
        ["/patroni.yml"] = PatroniFile,
    };

    [Theory]
    [InlineData("postgres", "POSTGRES_PASSWORD=a=b", "postgres:a=b/postgres from POSTGRES_PASSWORD of db")]
    [InlineData("postgres", "POSTGRES_USER=u|POSTGRES_PASSWORD_FILE=/run/secrets/pw", "u:se cret/u from POSTGRES_PASSWORD_FILE of db")]
    [InlineData("postgres", "POSTGRES_PASSWORD_FILE=/missing|POSTGRES_DB=d", "postgres:/d from db")]
    [InlineData("postgres", "BITNAMI_APP_NAME=x|POSTGRESQL_USERNAME=u|POSTGRESQL_PASSWORD=p", "u:p/postgres from POSTGRESQL_PASSWORD of db")]
    [InlineData("postgres", "POSTGRESQL_PASSWORD=p|POSTGRESQL_POSTGRES_PASSWORD=q|POSTGRESQL_DATABASE=d", "postgres:q/d from POSTGRESQL_POSTGRES_PASSWORD of db")]
    [InlineData("postgres", "PATRONI_SUPERUSER_USERNAME=u|PATRONI_SUPERUSER_PASSWORD=p", "u:p/postgres from PATRONI_SUPERUSER_PASSWORD of db")]
    [InlineData("postgres", "PGPASSWORD_SUPERUSER=p", "postgres:p/postgres from PGPASSWORD_SUPERUSER of db")]
    [InlineData("postgres", "PGUSER=u|PGDATABASE=d", "u:/d from db")]
    [InlineData("postgres", "PGUSER=u|PGPASSWORD=p|POSTGRES_DB=d", "u:p/d from PGPASSWORD of db")]
    [InlineData("nats", "NATS_PASSWORD=p", "nats:p/ from NATS_PASSWORD of db")]
    [InlineData("redis", "REDIS_REQUIREPASS=p", ":p/ from REDIS_REQUIREPASS of db")]
    [InlineData("redis", "REDIS_USER=u|REDIS_PASSWORD=p", "u:p/ from REDIS_PASSWORD of db")]
    [InlineData("mysql", "MYSQL_ROOT_PASSWORD=old|MARIADB_ROOT_PASSWORD=p|MYSQL_DATABASE=d", "root:p/d from MARIADB_ROOT_PASSWORD of db")]
    [InlineData("mysql", "MYSQL_RANDOM_ROOT_PASSWORD=1|MYSQL_USER=u|MYSQL_PASSWORD=p", "u:p/ from MYSQL_PASSWORD of db")]
    [InlineData("mongodb", "MONGO_INITDB_ROOT_USERNAME=u|MONGO_INITDB_ROOT_PASSWORD=p", "u:p/ from MONGO_INITDB_ROOT_PASSWORD of db")]
    [InlineData("mongodb", "MONGODB_ROOT_PASSWORD=p", "root:p/ from MONGODB_ROOT_PASSWORD of db")]
    [InlineData("mongodb", "MONGODB_USERNAME=u|MONGODB_PASSWORD=p|MONGODB_DATABASE=d", "u:p/d from MONGODB_PASSWORD of db")]
    [InlineData("redis", "REDIS_PASSWORD=p", ":p/ from REDIS_PASSWORD of db")]
    [InlineData("redis", "REDIS_ARGS=--save 1 1 --requirepass p", ":p/ from the argument --requirepass of db")]
    [InlineData("redis", "REDIS_PASSWORD=", ":/ from db")]
    [InlineData("etcd", "ETCD_ROOT_PASSWORD=p", "root:p/ from ETCD_ROOT_PASSWORD of db")]
    public async Task A_login_is_read_from_the_variables_of_the_common_images(
        string scheme, string variables, string login) =>
        Assert.Equal(login, await FirstLoginAsync(Container("db") with { Variables = variables.Split('|') }, scheme));

    [Theory]
    [InlineData("redis", "redis-server|--requirepass|$a b", ":$a b/ from the argument --requirepass of db")]
    [InlineData("redis", "sh|-c|redis-server --requirepass \"$PW\" --save ''", ":known/ from the argument --requirepass of db")]
    [InlineData("redis", "sh|-c|redis-server --requirepass ${PW:?unset}", ":known/ from the argument --requirepass of db")]
    [InlineData("redis", "sh|-c|redis-server --requirepass '$PW'", ":$PW/ from the argument --requirepass of db")]
    [InlineData("redis", "sh|-c|redis-server --requirepass \"$(cat /run/secrets/pw)\"", ":se cret/ from the argument --requirepass of db")]
    [InlineData("redis", "redis-server|/etc/redis.conf", ":con f/ from /etc/redis.conf of db")]
    [InlineData("nats", "nats-server|--user|u|--pass|p", "u:p/ from the argument --pass of db")]
    [InlineData("nats", "nats-server|--auth=t", ":t/ from the argument --auth of db")]
    [InlineData("postgres", "python3|/usr/bin/patroni|/patroni.yml", "boss:in file/postgres from /patroni.yml of db")]
    public async Task A_login_is_read_from_the_arguments_and_the_files_that_they_name(
        string scheme, string words, string login)
    {
        var container = Container("db", words.Replace('|', ' ')) with { Arguments = words.Split('|'), Variables = ["PW=known"] };
        Assert.Equal(login, await FirstLoginAsync(container, scheme));
    }

    [Theory]
    [InlineData("python3 /usr/bin/patroni /patroni.yml", "", true)]
    [InlineData("python3 /patroni.py other.yml", "PATRONI_ETCD3_HOSTS=a:1", true)]
    [InlineData("python3 /patroni.py other.yml", "PATRONI_CONSUL_HOST=a:1", false)]
    [InlineData("postgres -D /home/patroni/data", "ETCD_HOSTS=a:1", false)]
    public async Task An_etcd_is_no_database_if_Patroni_uses_it(string command, string variable, bool serves) =>
        Assert.Equal(
            serves ? ["etcd"] : [],
            await DatabaseSearch.StateKeepersAsync([Container("db", command) with { Variables = [variable] }]));

    [Theory]
    [InlineData("db:5432", "shop-db-1.reached:5432")]
    [InlineData("DB:6432", "shop-db-1.reached:6432")]
    [InlineData("shop-db-1:5432", "shop-db-1.reached:5432")]
    [InlineData("store:5432", "shop-db-1.reached:5432")]
    [InlineData("node:1", "shop-node-1.reached:1 shop-node-2.reached:1")]
    [InlineData("localhost:5432", "localhost:5432")]
    [InlineData("10.0.0.2:5432", "10.0.0.2:5432")]
    [InlineData("db.example:5432", "db.example:5432")]
    public async Task A_service_an_alias_or_a_container_name_means_that_container(string address, string reached) =>
        Assert.Equal(reached.Split(' '), await new ContainerNames(Project()).ResolveAsync(address));

    [Theory]
    [InlineData("node server.js", true, true)]
    [InlineData("node server.js", false, false)]
    [InlineData("postgres", true, false)]
    [InlineData("haproxy", true, false)]
    public void Only_an_application_that_Docker_restarts_can_take_the_address_of_a_killed_server(
        string command, bool hasPolicy, bool mayTake) => Assert.Equal(
        mayTake, ContainerNames.MayTakeAddresses([Container("a", command) with { HasRestartPolicy = hasPolicy }], ["postgres"]));

    [Fact]
    public async Task A_Redis_client_reaches_a_server_by_every_name_that_only_that_server_has()
    {
        var map = await new ContainerNames(Project()).MapAsync(Project().Select(each => (each, 6379)));
        var setting = string.Join(',', map.Select(each => $"{each.Key}={each.Value}"));
        var login = new RespLogin(new ExternalClientOptions
        {
            Nodes = [], Seed = 0,
            Settings = new Dictionary<string, string> { [RespClient.AddressMapSetting] = setting },
        });

        string[] announced = ["store:6379", "10.0.0.2:6379", "shop-node-2:6379", "node:6379", "db:1"];
        Assert.Equal(
            ["shop-db-1.reached", "shop-db-1.reached", "shop-node-2.reached", "node", "db"],
            announced.Select(address => login.AddressOf(address).Host));
    }

    [Theory]
    [InlineData("a b<a c", "a:1 | c:1")]
    [InlineData("a b<a c<b", "a:1")]
    [InlineData("a b<a!", "a:1,b:1")]
    [InlineData("a<b b<a", "a:1")]
    [InlineData("a=g b=g c=h", "a:1,b:1 | c:1")]
    public void Servers_are_one_database_by_their_group_or_source_and_no_load_goes_to_a_writable_replica(
        string servers, string entrances)
    {
        var databases = ProjectDatabase.Among(ClientKind.MySql.Server!,
            Grouping.WithReplicas([.. servers.Split(' ').Select(ServerOf)]), [], areChosen: false);
        Assert.Equal(entrances, string.Join(" | ", databases.Select(each => string.Join(',', each.Entrances.Single().Addresses))));
    }

    [Theory]
    [InlineData("postgres cache", "postgres")]
    [InlineData("postgres logged", "postgres logged")]
    [InlineData("postgres replicated", "postgres replicated")]
    [InlineData("postgres postgres cache", "postgres postgres")]
    [InlineData("cache", "cache")]
    [InlineData("cache logged", "cache logged")]
    public void Only_a_lone_Redis_without_a_log_beside_another_kind_of_database_is_a_cache(string all, string meant)
    {
        var databases = all.Split(' ').Select(name => new ProjectDatabase(
            (name == "postgres" ? ClientKind.Postgres : ClientKind.Resp).Server!,
            name == "replicated" ? [ServerOf(name), ServerOf("replica")] : [ServerOf(name)])
        {
            LacksLog = name is "cache" or "replicated",
        });
        Assert.Equal(
            meant.Split(' '), ProjectDatabase.WithoutCaches([.. databases]).Select(each => each.Members[0].Node.Name));
    }

    [Fact]
    public void The_load_gets_a_login_with_a_password_even_if_the_primary_answers_without_one()
    {
        var primary = ServerOf("a");
        var secondary = ServerOf("b!");
        var database = new ProjectDatabase(ClientKind.MongoDb.Server!,
        [
            primary with { Node = primary.Node with { Login = new(null, null, "a") } },
            secondary with { Node = secondary.Node with { Login = new("root", "p", "b") } },
        ]);
        Assert.Equal("b", database.Login!.Source);
    }

    [Theory]
    [InlineData("a:1", "a:1 -", 0)]
    [InlineData("a:1", "a:1", null)]
    [InlineData("a:1 b:1", "a:1 b:1 -", null)]
    [InlineData("proxy:1", "- -", null)]
    public void A_load_depends_on_one_node_only_if_its_single_address_is_that_of_one_among_several(
        string addresses, string nodes, int? only)
    {
        var found = new FoundContainers([.. nodes.Split(' ').Select(address => new FoundNode("", "", 1, address == "-" ? null : address))], 0, [], []);
        Assert.Equal(only, found.OnlyEntrance(addresses.Split(' ')));
    }

    [Theory]
    [InlineData("a:1 b:1", "a:1 b:1", true)]
    [InlineData("a:1", "a:1 -", true)]
    [InlineData("b:1", "- b:1", false)]
    [InlineData("proxy:1", "- -", false)]
    [InlineData("a:1 proxy:1", "a:1", false)]
    public void The_number_of_an_address_names_a_node_only_if_it_leads_to_that_node(
        string addresses, string nodes, bool areAlike)
    {
        var found = new FoundContainers([.. nodes.Split(' ').Select(address => new FoundNode("", "", 1, address == "-" ? null : address))], 0, [], []);
        Assert.Equal(areAlike, found.AreNumberedLike(addresses.Split(' ')));
    }

    [Theory]
    [InlineData("DATABASE_URL=postgres://u:p@db/d", "db:5432 u:p/d")]
    [InlineData("DSN=host=db port=6432 user=u password=p dbname=d", "db:6432 u:p/d")]
    [InlineData("PGHOST=db|PGPORT=5433|PGUSER=u|PGPASSWORD=p|PGDATABASE=d", "db:5433 u:p/d")]
    [InlineData("URL=postgres://u:p@db/d?odd=1", "db:5432 u:p/d")]
    [InlineData("URL=postgres://u:p@db/d?odd=1&port=1", "")]
    [InlineData("DB_HOST=db:5433|DB_PORT=1", "db:5433 :/")]
    [InlineData("DATABASE_URL=postgres://u:p@db,elsewhere.example/d", "")]
    [InlineData("DATABASE_URL=postgres://u:p@localhost/d|DB_HOST=web|DB_NAME=db", "")]
    [InlineData("CACHE=redis://db|A=mongodb+srv://db|B=mongodb://|C=x=y|D=://|E_HOST=db:|F_HOST=db:x|G", "")]
    public void Only_a_connection_of_the_right_kind_to_the_projects_containers_is_an_applications(string variables, string found)
    {
        NamedContainer[] all = [Container("db", "postgres"), Container("web") with { Variables = variables.Split('|') }];

        var connections = AppConnection.AllIn(all, ClientKind.Postgres.Server!, 5432)
            .Where(each => each.Addresses.All(address => new ContainerNames(all).At(address).Count > 0))
            .Select(each => $"{string.Join(',', each.Addresses)} {each.Login?.User}:{each.Login?.Password}/{each.Login?.Database}");

        Assert.Equal(found, string.Join(" | ", connections));
    }

    [Theory]
    [InlineData("listen a|  bind *:5001 # first|  server x pg1:5432 check|listen b|bind :5002|server x pg2", "5001=pg1 5002=pg2")]
    [InlineData("frontend a|\tbind 0.0.0.0:5001\r|default_backend b|backend b|server x pg1:5432|#server y pg2:5432", "5001=pg1")]
    [InlineData("listen a|bind :5000|server x pg1:5432|server y pg2:5432 backup", "")]
    [InlineData("listen a|bind :5000|server-template pg 3 pg:5432", "")]
    [InlineData("frontend a|bind :5000|use_backend c if ok|default_backend b|backend b|server x pg1", "")]
    [InlineData("bind|server|listen|bind /run/socket|server x pg1", "")]
    public void A_port_of_HAProxy_is_fixed_only_if_it_has_a_single_server(string lines, string ports) => Assert.Equal(
        ports, string.Join(' ', HaproxyFile.FixedPortsIn(lines.Replace('|', '\n')).Select(each => $"{each.Key}={each.Value}")));

    [Fact]
    public void A_found_login_is_used_literally_and_is_not_among_the_saved_options()
    {
        Dictionary<string, string> login = new() { ["user"] = "u", ["password"] = "{env:PATH}", ["database"] = "found" };
        var spec = RunSpec.Empty.With(Flags.Compose, "shop")
            .With(Flags.ClientSetting, new Dictionary<string, string> { ["database"] = "given" }) with
        {
            Found = new FoundStore(NodeChoice.Parse("mysql://db:3306"), login, ""),
        };

        var run = RunResolver.ResolveSingle(spec, RunContext.None);

        Assert.Equal(["db:3306"], run.Store.AttachTo);
        Assert.Equal(("{env:PATH}", "given"), (run.Store.ClientSettings["password"], run.Store.ClientSettings["database"]));
        Assert.Equal("--compose shop --client-setting database=given", run.Spec.OfRun.ToString());
    }

    [Theory]
    [InlineData("postgres -D /tmp/pg --port=5432", "PGDATA=/var/lib/pg", "/tmp/pg")]
    [InlineData("postgres", "PGDATA=/var/lib/pg", "/var/lib/pg")]
    [InlineData("mongod --replSet a", "", "/data/db")]
    [InlineData("mongod --config /etc/mongod.conf", "", null)]
    [InlineData("nats-server -js", "", null)]
    public void A_data_directory_is_known_only_if_no_file_or_default_could_put_it_into_tmp(
        string command, string variable, string? directory) =>
        Assert.Equal(directory, (Container("db", command) with { Variables = [variable] })
            .ConfiguredDirectory(KnownServer.All.Single(each => each.Programs.Contains(command.Split(' ')[0]))));

    private static async Task<string> FirstLoginAsync(NamedContainer container, string scheme)
    {
        var server = KnownServer.All.Single(each => each.Scheme.Name == scheme);
        var login = (await ContainerLogins.ReadAsync(container, server))[0];
        return $"{login.User}:{login.Password}/{login.Database} from {login.Source}";
    }

    /// <summary>Reads NAME, NAME=GROUP or NAME&lt;SOURCE. A final ! makes the server read-only.</summary>
    private static Candidate ServerOf(string text)
    {
        var parts = text.TrimEnd('!').Split('=', '<');
        var group = text.Contains('=', StringComparison.Ordinal) ? parts[1] : null;
        var server = new ServerDescription
        {
            Process = parts[0], Cluster = group, Primaries = text.EndsWith('!') ? [] : [new(parts[0], parts[0])],
        };
        return new Candidate(new FoundNode(parts[0], parts[0], 1, null), server, !text.EndsWith('!'))
        {
            SourceId = text.Contains('<', StringComparison.Ordinal) ? parts[1] : null,
        };
    }

    private static NamedContainer[] Project() =>
    [
        Container("shop-db-1") with { Hosts = ["db", "store", "localhost", "10.0.0.2"] },
        Container("shop-node-1") with { Hosts = ["node"] },
        Container("shop-node-2") with { Hosts = ["node"] },
    ];

    private static NamedContainer Container(string name, string command = "server") =>
        new(name, name, [command]) { Door = new ScriptedDoor(name) };

    private sealed class ScriptedDoor(string name) : IContainerDoor
    {
        public int? PortBehind(string address) => null;

        public INodeTunnel TunnelTo(FoundNode node, string? clientAddress) => throw new NotSupportedException();

        public Task<string> ReachAsync(string host, int port, bool mayMove) =>
            Task.FromResult($"{name}.reached:{port}");

        public Task<string?> ReadAsync(string path) => Task.FromResult(Files.GetValueOrDefault(path));
    }
}
