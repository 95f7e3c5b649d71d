using System.Net;
using System.Net.Sockets;
using CsCheck;
using Testbed.Clients.Urls;
using Testbed.Harness.Cli.Plans;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;

namespace Testbed.Tests.Unit.Cli;

/// <summary>
/// Any input gives a plan or a clear refusal. No run starts, and no host that an input names is resolved or contacted:
/// an attached store is not surveyed, and its driver only gets the address of this test's own listener.
/// </summary>
public sealed class MistakeTests : IDisposable
{
    private static readonly string[] Urls =
    [
        "redis://u:pw@db.invalid:6379/0?ssl=false", "rediss://db.invalid/2?ssl_cert_reqs=none",
        "redis-sentinel://pw@a.invalid,b.invalid:26379/0#main", "db.invalid:6379,password=pw,defaultDatabase=1",
        "postgres://u:p%40w@a.invalid:5432,[::1]/shop?sslmode=require&application_name=x",
        "jdbc:postgresql://db.invalid/shop?user=u&ssl=true", "host=db.invalid port=5432 dbname=shop user='u'",
        "Host=db.invalid;Port=5432;Username=u;Password='a;b';SslMode=Require", "pgsql:host=db.invalid;dbname=shop",
        "mysql://u:pw@db.invalid:3306/shop?ssl-mode=REQUIRED&tls-version=TLSv1.2",
        "jdbc:mysql://db.invalid/shop?sessionVariables=a=1", "u:pw@tcp(db.invalid:3306)/shop?tls=true",
        "mongodb://u:pw@a.invalid:1,b.invalid/shop?replicaSet=rs&w=2&readPreference=primary&authSource=admin",
        "etcd://u:pw@a.invalid:2379/prefix", "nats://token@a.invalid,nats://token@b.invalid:4222",
    ];

    private static readonly string[] Commands =
    [
        "run~--system~raft~--nodes~5~--kill~2~--kill-at~5s~--restart-at~10s~--duration~20s~--label~my run",
        "run~--system~ecc~--code~5,3~--rate~1k..2k for 10s~--value-size~4KiB~--records~1000~--seed~7",
        "run~--workload~a~-p~readproportion=0.5~-p~requestdistribution=hotspot~-p~fieldlength=100~--clients~8",
        "run~--fault~kill:leader@5s+2s~--fault~delay:n1@2s+3s~--limit~read.p99 < 20ms in steady~--timeout~2s",
        "run~--sites~n0,n1,clients|n2,n3|n4~--round-trip~20ms~--bandwidth~100Mbit~--promises~linearizable~--retries~3~--backoff~5ms",
        "run~--chaos~mild~--duration~1m~--warmup~2s~--max-lag~50ms~--limit~downtime < 2s",
        "run~--failovers~3~--failover-by~pause~--failover-wait~30s~--rate~200",
        "find-rate~--limit~read.p99 < 5ms~--duration~5s",
        "compare~--side~raft~--side~ecc code=5,3~--fail-on~read-p99>+20%~--budget~2m",
        "report~20260102T120000Z-ecc-b~--markdown", "rerun~my label", "check~history.jsonl",
        "trend~add~latest~--commit~v1.2", "trend~check",
    ];

    private static readonly string[] Pieces =
    [
        .. "/:@?&=#%,;.-+*'\"\\[](){}<>$ \t\n\r0159aZé中".Select(each => each.ToString()),
        "", "%00", "%zz", "${", "{env:}", "..", "-1", "1e309", "NaN", "99999999999999999999", "2147483648", "0.0000001",
        "\u001b[2J", new string('x', 300),
    ];

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public MistakeTests() => _listener.Start();

    public void Dispose() => _listener.Dispose();

    [Fact]
    public Task A_changed_URL_gives_a_plan_or_one_line() => SampleAsync(
        from url in Changed(AnyOf(Urls))
        select new[] { "run", "--nodes=" + url });

    [Fact]
    public Task A_changed_client_setting_gives_a_plan_or_one_line() => SampleAsync(
        from store in AnyOf("redis", "postgres", "mysql", "mongodb", "etcd", "nats")
        let known = UrlScheme.Find(store)!.Store
        from name in AnyOf(KnownSystems.Of(known).Client.KnownSettings.ToArray())
        from value in Changed(AnyOf("1", "true", "a=1", "majority"))
        select new[] { "run", $"--nodes={store}://db.invalid", $"--client-setting={name}={value}" });

    [Fact]
    public Task A_changed_option_or_name_gives_a_plan_or_one_line() => SampleAsync(
        from words in AnyOf(Commands).Select(command => command.Split('~'))
        from at in Gen.Int[1, words.Length - 1]
        from word in Changed(Gen.Const(words[at]))
        select (string[])[.. words[..at], word, .. words[(at + 1)..]]);

    [Fact]
    public Task An_odd_value_of_any_option_gives_a_plan_or_one_line() => SampleAsync(
        from flag in AnyOf(Flags.In(
            Flags.OfWorkload, Flags.OfLoad, Flags.OfNetwork, Flags.OfFaults, Flags.OfThresholds))
        where flag != Flags.DataSet
        from extreme in AnyOf("0", "1", "2s", "700h", "1ns", "1000000000", "max", "a=1")
        from changed in Changed(Gen.Const(extreme))
        from value in AnyOf(extreme, changed)
        select new[] { "run", $"{flag.Name}={value}" });

    [Theory]
    [InlineData("run --nodes redis://db.invalid/ycsb", "must be a number")]
    [InlineData("run --duration 1000h", "limit of 30 days")]
    [InlineData("run --system raft --workload cas --value-size 9MiB", "together must be at most 16 MiB")]
    [InlineData("trend check --file huge", "the limit is 16 MiB")]
    [InlineData("trend check --file /dev/zero", "the limit is 16 MiB")]
    [InlineData("set k --file huge --system raft --nodes OWN", "at most 16 MiB")]
    [InlineData("set k --file /dev/zero --system raft --nodes OWN", "at most 16 MiB")]
    public async Task An_input_past_a_limit_is_refused_with_that_limit(string command, string limit)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs a sparse file and an endless device");
        using var cli = Planning();
        using (var huge = File.Create(Path.Combine(cli.DirectoryPath, "huge")))
        {
            huge.SetLength(3L << 30);
        }

        var args = command.Replace("OWN", $"{_listener.LocalEndpoint}", StringComparison.Ordinal).Split(' ');

        Assert.Equal(64, await cli.Run(args));
        Assert.Contains(limit, Assert.Single(cli.ErrorLines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0/cache", "0", 1)]
    [InlineData("3/a/b", "3", 1)]
    [InlineData("3/", "3", 0)]
    public async Task A_namespace_after_a_Redis_database_is_ignored(string path, string database, int notes)
    {
        using var cli = Planning();

        Assert.Equal(0, await cli.Run("run", "--nodes", "redis://db.invalid/" + path));

        Assert.Equal((database, notes), (cli.Captured!.Store.ClientSettings["database"], cli.Captured.Spec.Notes.Count));
    }

    private static Gen<T> AnyOf<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(index => values[index]);

    /// <summary>Makes one or two insertions, replacements or cuts. A seed list would be looked up in the DNS.</summary>
    private static Gen<string> Changed(Gen<string> valid) =>
        from twice in Gen.Bool
        from text in Once(twice ? Once(valid) : valid)
        where !text.Contains("srv", StringComparison.OrdinalIgnoreCase)
        select text;

    private static Gen<string> Once(Gen<string> valid) =>
        from text in valid
        from at in Gen.Int[0, text.Length]
        from cut in AnyOf(0, 0, 1, 3, 100)
        from piece in AnyOf(Pieces)
        select text[..at] + piece + text[Math.Min(text.Length, at + cut)..];

    private async Task SampleAsync(Gen<string[]> commands)
    {
        var plans = 0;
        List<string> wrong = [];
        await commands.SampleAsync(async args =>
        {
            using var cli = Planning();
            var exitCode = await cli.Run(args);
            plans += exitCode == 0 ? 1 : 0;
            var lines = cli.ErrorLines.Count(line => !line.StartsWith("try '", StringComparison.Ordinal));
            var isClear = exitCode is 4 or 64 && lines == 1 && !cli.ErrorLines[0].Any(char.IsControl);
            if (exitCode != 0 && !isClear)
            {
                wrong.Add($"{string.Join(' ', args)} => {exitCode}: {cli.Error}".ReplaceLineEndings("\\n"));
            }
        }, iter: 300, threads: 1);
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.InRange(plans, 5, 280);
    }

    private CliRun Planning()
    {
        var cli = new CliRun();
        cli.Behaviour = async (_, cancel) =>
        {
            if (cli.Captured is { Store.IsAttached: true } attached)
            {
                attached.System.Client.OpenQueries?.Invoke($"{_listener.LocalEndpoint}").Dispose();
            }
            else if (cli.Captured is { } run)
            {
                Assert.NotEmpty(PlanText.Of(await RunPlanner.PlanAsync(run, cancel)));
            }

            return 0;
        };
        return cli;
    }
}
