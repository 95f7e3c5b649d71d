using Testbed.Clients;
using Testbed.Harness;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Attached;

/// <summary>
/// Takes one thing away from each recorded shape in turn. The search must still find the same database and entrance,
/// or say what is unknown and how to supply it.
/// </summary>
public sealed class MissingEvidenceTests
{
    private static readonly Dictionary<string, string> Right = new()
    {
        ["auto-failover"] = "PostgreSQL in node1, node2; the load goes directly",
        ["etcd"] = "etcd in etcd1, etcd2, etcd3; the load goes directly",
        ["galera-haproxy"] = "MySQL or MariaDB in node1, node2, node3; the load goes through haproxy:3306",
        ["group-replication"] = "MySQL or MariaDB in db1, db2, db3; the load goes directly",
        ["mongodb-arbiter"] = "MongoDB in mongodb-arbiter, mongodb-primary, mongodb-secondary; the load goes directly",
        ["mongodb-priorities"] = "MongoDB in mongo1, mongo2, mongo3; the load goes directly",
        ["mongodb-sharded"] = "MongoDB in shard1, shard2, shard3; the load goes through router:27017",
        ["repmgr"] = "PostgreSQL in pg-0, pg-1; the load goes through pgpool:5432",
        ["sentinel-haproxy"] = "Redis in redis1, redis2, redis3; the load goes through haproxy:6379",
        ["sentinel-scaled"] = "Redis in redis-slave-1, redis-slave-2, redis; the load goes where the Sentinels direct it",
        ["standby"] = "PostgreSQL in postgresql-master, postgresql-slave; the load goes directly",
    };

    /// <summary>The questions that a server answers to every user who has logged in.</summary>
    private static readonly string[] OpenQuestions = ["Self", "Variables", "Hello", "Access"];

    private readonly VirtualClock _clock = new();
    private readonly List<string> _said = [];

    public static TheoryData<string> Shapes => [.. Right.Keys];

    [Theory]
    [MemberData(nameof(Shapes))]
    public void With_all_evidence_the_answer_is_right_at_once(string shape)
    {
        Assert.Equal(Right[shape], Search(shape, each => each));
        Assert.Equal(TimeSpan.Zero, _clock.Elapsed);
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public void An_emulator_changes_nothing(string shape) => Assert.Equal(Right[shape], Search(shape, each => each with
    {
        Commands = [.. each.Commands.Select(command => $"/run/rosetta/rosetta {command.Split(' ')[0]} {command}")],
    }));

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Without_the_login_one_command_asks_for_it_and_leaves_no_server_out(string shape)
    {
        var refusal = Refusal(() => Search(shape, each => each with { Login = "boss:unknown" }));

        var command = Assert.Single(refusal.Split('\n'), line => line.Contains("harness run", StringComparison.Ordinal));
        Assert.DoesNotContain("--containers", command, StringComparison.Ordinal);
        Wording.Hold(refusal);
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Without_rights_the_answer_is_right_or_names_what_is_unknown(string shape) =>
        Wording.Hold(RightOrOpen(shape, each => each with
        {
            Answers = each.Answers.ToDictionary(
                answer => answer.Key, answer => OpenQuestions.Contains(answer.Key) ? answer.Value : null),
        }));

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Without_any_one_answer_the_answer_is_right_or_names_what_is_unknown(string shape)
    {
        foreach (var question in RecordedContainer.Of(shape).SelectMany(each => each.Answers.Keys).Distinct())
        {
            RightOrOpen(shape, each => each with
            {
                Answers = each.Answers.Where(answer => answer.Key != question).ToDictionary(),
            });
        }
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Any_container_that_is_still_starting_is_waited_for(string shape)
    {
        var late = RecordedContainer.Of(shape).Where(each => each.Port is not null || each.Backends.Count > 0);
        foreach (var name in late.Select(each => each.Name).Except(["monitor"]))
        {
            var begun = _clock.Elapsed;
            var found = Search(shape, each => each.Name == name ? Starting(each, _clock.Elapsed - begun) : each);

            Assert.Equal(Right[shape], found);
            Assert.True(_clock.Elapsed > begun, name);
            Assert.StartsWith($"waiting up to 90 s for {name}, which ", _said[^1], StringComparison.Ordinal);
        }
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public void A_server_that_never_becomes_ready_is_named_after_the_limit(string shape)
    {
        var name = RecordedContainer.Of(shape).Last(each => each.Port is not null).Name;

        var refusal = Refusal(() => Search(
            shape, each => each.Name == name ? each with { Error = Gap.Starting, Age = default } : each));

        Assert.Equal(TimeSpan.FromSeconds(90), _clock.Elapsed);
        Assert.Contains($"{name} is still starting", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void A_port_that_takes_turns_among_the_primary_and_its_replicas_is_no_entrance()
    {
        var found = Search("sentinel-haproxy", each => each.Name != "haproxy" ? each : each with
        {
            Ports = [6379, 6380], Backends = new(each.Backends) { [6380] = ["redis1", "redis1", "redis2"] },
        });

        Assert.Equal(Right["sentinel-haproxy"], found);
    }

    [Fact]
    public void A_container_that_is_no_known_proxy_gets_no_login_because_it_may_lead_out_of_the_project()
    {
        var all = RecordedContainer.Of("standby");
        var tunnel = new RecordedContainer("tunnel", "ssh", ["ssh"], []) { Backends = new() { [5432] = [all[0].Name] } };
        var web = new RecordedContainer("web", "web", ["node"], []) { Variables = ["PROD_URL=postgres://u:pw-of-prod@tunnel/prod"] };

        Assert.Equal(Right["standby"], Search(() => [.. all, tunnel, web]));
    }

    [Fact]
    public void An_unrelated_server_with_an_unknown_login_does_not_hide_a_complete_cluster()
    {
        var all = RecordedContainer.Of("standby");
        var other = all[0] with { Name = "reports", Hosts = [], Login = "boss:unknown" };

        Wording.Hold(Assert.Throws<UsageException>(() => Search(() => [.. all, other])).Message);
    }

    /// <summary>Runs its entry point, then refuses connections, then refuses requests, and then serves.</summary>
    private static RecordedContainer Starting(RecordedContainer container, TimeSpan age)
    {
        container = container with { Age = age };
        return age.TotalSeconds switch
        {
            < 2 => container with { Commands = ["bash entrypoint.sh"], Backends = [], Error = Gap.Unreachable },
            < 4 => container with { Backends = [], Error = Gap.Unreachable },
            < 6 => container with { Error = Gap.Starting },
            _ => container,
        };
    }

    private static string Refusal(Func<string> search)
    {
        var message = Assert.Throws<UsageException>(search).Message;
        Assert.StartsWith("found ", message, StringComparison.Ordinal);
        return message;
    }

    private string RightOrOpen(string shape, Func<RecordedContainer, RecordedContainer> change)
    {
        try
        {
            var found = Search(shape, change);
            Assert.Equal(Right[shape], found);
            return found;
        }
        catch (UsageException e)
        {
            Assert.Contains(", but cannot tell ", e.Message, StringComparison.Ordinal);
            Assert.DoesNotContain("--nodes ", e.Message.Split('\n')[^1], StringComparison.Ordinal);
            return e.Message;
        }
    }

    private string Search(string shape, Func<RecordedContainer, RecordedContainer> change)
    {
        var all = RecordedContainer.Of(shape);

        // No variable of this shape names a database.
        return Search(() => all.Select(change), shape == "galera-haproxy" ? "shop" : null);
    }

    private string Search(Func<IEnumerable<RecordedContainer>> now, string? database = null)
    {
        var spec = RunSpec.Empty.With(Flags.Compose, "shop");
        if (database is not null)
        {
            spec = spec.With(Flags.ClientSetting, new Dictionary<string, string> { ["database"] = database });
        }

        var project = new RecordedProject(now);
        var context = RunContext.None with { Time = _clock, UserContainers = project, Say = _said.Add };
        var completed = _clock.Run(() => ProjectResolver.CompleteAsync(spec, context, CancellationToken.None));
        return completed.Notes[0]["found ".Length..];
    }
}
