using System.Net;
using Docker.DotNet.Models;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Docker.Attached;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Attached;

/// <summary>The database and the address that a run chooses, in variations of the recorded projects.</summary>
public sealed class ProjectChoiceTests
{
    private const string Virtual = "10.9.0.100";

    private static readonly RunSpec Shop = RunSpec.Empty.With(Flags.Compose, "shop");

    [Theory]
    [InlineData("standby", $"DB_HOST={Virtual}", 5432)]
    [InlineData("standby", $"WRITER_HOST={Virtual}|WRITER_PORT=5000", 5000)]
    [InlineData("repmgr", $"DATABASE_URL=postgres://{Virtual}/shop", 5432)]
    [InlineData("group-replication", $"MYSQL_HOST={Virtual}", 3306)]
    [InlineData("sentinel-haproxy", $"REDIS_URL=redis://{Virtual}", 6379)]
    public void The_load_goes_through_a_virtual_address_that_leads_to_the_primary(
        string shape, string variables, int port)
    {
        var servers = RecordedContainer.Of(shape);
        var primary = servers.First(each => each.Port is not null).Name;
        RecordedContainer[] all = [.. servers, Web(variables) with { Backends = new() { [port] = [primary] } }];

        var found = Complete(Shop, all).Found!;

        Assert.Equal([$"{Virtual}:{port}"], found.Nodes!.Addresses);

        // A command with that address must find the login too.
        var typed = Complete(Shop.With(Flags.Nodes, found.Nodes), all);
        Assert.Equal(found.Settings.GetValueOrDefault("password"), typed.Found?.Settings.GetValueOrDefault("password"));
    }

    [Fact]
    public void The_IP_address_of_a_container_means_that_container()
    {
        var all = RecordedContainer.Of("repmgr");

        var found = Complete(Shop, [.. all, Web("DB_HOST=" + all[0].Hosts[^1])]).Found!;

        Assert.Equal(["pg-0:5432"], found.Nodes!.Addresses);
    }

    [Theory]
    [InlineData("DB_HOST=192.0.2.7")]
    [InlineData("DB_HOST=db.example.org")]
    [InlineData("DATABASE_URL=postgres://u:pw-of-prod@localhost/shop")]
    [InlineData("DB_HOST=postgresql-slave")]
    [InlineData($"DB_HOST={Virtual}")]
    [InlineData("DB_HOST=balancer")]
    public void The_plan_says_why_it_does_not_use_an_address_of_the_application(string variable)
    {
        var balancer = new RecordedContainer("balancer", "nginx", ["nginx"], []);

        var run = Complete(Shop, [.. RecordedContainer.Of("standby"), balancer, Web(variable)]);

        Assert.Equal(["postgresql-master:5432", "postgresql-slave:5432"], run.Found!.Nodes!.Addresses);
        Wording.Hold(Assert.Single(run.Notes, note => note.Contains(" of web", StringComparison.Ordinal)));
    }

    [Fact]
    public void The_plan_says_that_it_does_not_look_up_the_SRV_records_of_an_application()
    {
        var web = Web("MONGO_URL=mongodb+srv://u:pw-of-prod@cluster0.example.invalid/shop");

        var run = Complete(Shop, [.. RecordedContainer.Of("mongodb-arbiter"), web]);

        Assert.Contains(
            "the load does not go to cluster0.example.invalid (MONGO_URL of web), which is a name for SRV records",
            run.Notes);
    }

    [Fact]
    public void Addresses_of_other_services_are_not_mentioned()
    {
        var web = Web($"HOST=0.0.0.0|SMTP_HOST=192.0.2.7|API_HOST={Virtual}|MAIL_HOST=example.org");

        var run = Complete(Shop, [.. RecordedContainer.Of("standby"), web]);

        Assert.DoesNotContain(run.Notes, note => note.Contains(" of web", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("10.9.0.100", "bridge", "shop", true)]
    [InlineData("10.9.0.1", "bridge", "shop", false)]
    [InlineData("10.9.0.2", "bridge", "shop", false)]
    [InlineData("10.9.1.100", "bridge", "shop", false)]
    [InlineData("10.9.0.100", "macvlan", "shop", false)]
    [InlineData("10.9.0.100", "bridge", "other", false)]
    public void Only_a_spare_address_of_the_projects_own_bridge_is_virtual(
        string address, string driver, string owner, bool isVirtual)
    {
        var network = new NetworkResponse
        {
            Driver = driver, Labels = new Dictionary<string, string> { [ContainerListing.ProjectLabel] = owner },
            IPAM = new() { Config = [new() { Subnet = "10.9.0.0/24" }] },
            Containers = new Dictionary<string, EndpointResource> { ["tunnel"] = new() { IPv4Address = "10.9.0.2/24" } },
        };

        Assert.Equal(isVirtual, ContainerDoors.IsSpareAddress(IPAddress.Parse(address), network, "shop"));
    }

    [Theory]
    [InlineData("standby")]
    [InlineData("group-replication")]
    [InlineData("mongodb-priorities")]
    [InlineData("etcd")]
    public void A_failover_test_takes_the_only_replicated_database(string shape)
    {
        var alone = Complete(Shop, RecordedContainer.Of(shape)).Found!.Nodes!.Addresses;
        RecordedContainer[] all = [.. RecordedContainer.Of(shape), LonePostgres("reports") with { Commands = ["postgres"] }];

        var run = Complete(Shop.With(Flags.Failovers, 1), [.. all, Web("DB_HOST=reports")]);

        Assert.Equal(alone, run.Found!.Nodes!.Addresses);
        Assert.Throws<UsageException>(() => Complete(Shop, all));
    }

    [Fact]
    public void A_witness_of_repmgr_is_no_database_unless_it_is_alone()
    {
        var witness = LonePostgres("witness");

        var run = Complete(Shop, [.. RecordedContainer.Of("repmgr"), witness]);

        Assert.StartsWith("found PostgreSQL in pg-0, pg-1;", run.Notes[0], StringComparison.Ordinal);
        Assert.DoesNotContain(run.Notes, note => note.Contains("harness run", StringComparison.Ordinal));
        Assert.Equal(["witness:5432"], Complete(Shop, [witness]).Found!.Nodes!.Addresses);
    }

    [Theory]
    [InlineData("js1 core1 js2 js3 core2", "js1 js2 js3")]
    [InlineData("core1 core2", "core1 core2")]
    public void Only_the_servers_with_JetStream_are_nodes_if_any_has_it(string servers, string nodes)
    {
        var all = servers.Split(' ').Select(name => new RecordedContainer(name, "nats", ["nats-server"], [])
        {
            Port = 4222,
            Answers = new()
            {
                ["Server"] = $$"""{"id":"{{name}}","name":"{{name}}","cluster":"c","jetstream":{{(name[0] == 'j' ? "true" : "false")}}}""",
            },
        });

        var run = Complete(Shop, [.. all, Web("NATS_URL=nats://core1")]);

        Assert.Equal(nodes.Split(' ').Select(name => name + ":4222"), run.Found!.Nodes!.Addresses);
        Assert.EndsWith("as NATS_URL of web says", run.Notes[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_delayed_member_that_lacks_the_user_gets_no_load()
    {
        var all = Array.ConvertAll([.. RecordedContainer.Of("mongodb-priorities").Where(each => each.Port is not null)], each => each with
        {
            Login = "dba:secret", Variables = ["MONGO_INITDB_ROOT_USERNAME=dba", "MONGO_INITDB_ROOT_PASSWORD=secret"],
        });
        var hello = all[2].Answers["Hello"]!.Insert(1, "\"secondaryDelaySecs\": 60,");
        all[2] = all[2] with { Login = "nobody:yet", Answers = new(all[2].Answers) { ["Hello"] = hello } };

        var found = Complete(Shop, all).Found!;

        Assert.Equal(all[..2].Select(each => $"{each.Name}:{each.Port}"), found.Nodes!.Addresses);
    }

    [Theory]
    [InlineData("pool:5432", false, "service")]
    [InlineData("pool:9999", false, "pod")]
    [InlineData("pool:5432", true, "pod")]
    public void The_users_Service_keeps_its_ports_beside_a_Pod_of_its_name(string address, bool isHeadless, string id)
    {
        var entry = new ServiceEntry("", isHeadless, new Dictionary<int, int> { [5432] = 9999 }, ["pool"], null!);
        NamedContainer[] all =
        [
            new("pod", "pool", ["pgpool"]) { Pod = "pool", Door = null! },
            new("service", "pool", []) { IsService = true, Entry = entry, Door = null! },
        ];

        Assert.Equal(id, Assert.Single(new ContainerNames(all).At(address)).Id);
    }

    [Theory]
    [InlineData("mariadbd --wsrep-new-cluster", "mariadbd --wsrep-new-cluster", true)]
    [InlineData("run.sh", "mariadbd --wsrep-new-cluster", false)]
    [InlineData("[ -d db ] || first=--wsrep-new-cluster", "mariadbd", false)]
    public void An_option_stays_if_both_the_command_and_the_process_have_it(string command, string process, bool stays)
    {
        var container = new NamedContainer("db", "db", [process]) { Arguments = ["sh", "-c", command], Door = null! };

        Assert.Equal(stays, container.StartsAlwaysWith("--wsrep-new-cluster"));
    }

    private static RecordedContainer Web(string variables) =>
        new("web", "web", ["node"], []) { Variables = variables.Split('|'), VirtualAddress = Virtual };

    private static RecordedContainer LonePostgres(string name)
    {
        var primary = RecordedContainer.Of("repmgr")[0];
        return primary with
        {
            Name = name, Hosts = [], Arguments = [],
            Answers = new(primary.Answers) { ["Self"] = "false\t10.9.0.9\t5432\t1\t9", ["Cluster"] = "1", ["Standbys"] = "" },
        };
    }

    private static RunSpec Complete(RunSpec spec, RecordedContainer[] all)
    {
        var clock = new VirtualClock();
        var context = RunContext.None with { Time = clock, UserContainers = new RecordedProject(() => all) };
        return clock.Run(() => ProjectResolver.CompleteAsync(spec, context, CancellationToken.None));
    }
}
