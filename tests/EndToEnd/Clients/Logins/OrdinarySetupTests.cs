using Testbed.Client;
using Testbed.Clients;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients.Logins;

/// <summary>Setups that the stores' own drivers accept, attached by their connection strings.</summary>
[Concurrent]
public sealed class OrdinarySetupTests : IDisposable
{
    private const string Short = "--duration 1s --warmup 0s --records 20 --rate 50 --timeout 10s --max-lag 10s --no-report";

    private readonly ScratchDirectory _files = new();
    private readonly string[] _addresses = StartedNode.FreeAddresses(4);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Sentinels_with_an_ACL_user_lead_to_the_primary_although_a_Sentinel_and_a_replica_are_down()
    {
        RealStore.Require("redis-server", "redis-server");
        using var primary = new RealStore(
            "redis-server", $"--bind 127.0.0.1 --port {Port(0)} --requirepass all --user ann on >her-secret ~* &* +@all".Split(' '));
        var configuration = Path.Combine(_files.Path, "sentinel.conf");
        await File.WriteAllLinesAsync(configuration,
        [
            "bind 127.0.0.1", $"port {Port(1)}", "user default off", "user ann on >her-secret &* +@all",
            "user watcher on >his-secret &* +@all", $"sentinel monitor cache 127.0.0.1 {Port(0)} 1",
            "sentinel auth-pass cache all", "sentinel down-after-milliseconds cache 600000",
            $"sentinel known-replica cache 127.0.0.1 {Port(2)}",
        ], Cancel);
        using var sentinel = new RealStore("redis-server", configuration, "--sentinel");
        await AwaitAsync("redis-cli", "-p", Port(0), "ping");
        await AwaitAsync("redis-cli", "-p", Port(1), "ping");

        var summary = await RunAsync($"redis-sentinel://ann:her-secret@{_addresses[3]},{_addresses[1]}/1#cache");

        Assert.All(_addresses[2..],
            dead => Assert.Contains(summary.Notes, note => note.Contains($"{dead} is left out", StringComparison.Ordinal)));
        foreach (var user in (string[])["ann", "watcher"])
        {
            Dictionary<string, string> settings = new()
            {
                ["user"] = "ann", ["password"] = "mistaken", ["sentinel_password"] = user == "ann" ? "her-secret" : "his-secret",
            };
            if (user != "ann")
            {
                settings["sentinel_user"] = user;
            }

            var options = new ExternalClientOptions { Nodes = [_addresses[1]], Seed = 1, Settings = settings };
            using var queries = ClientKind.Resp.OpenQueries!(options);
            Assert.Equal(user, (await queries.DiscoverAsync(Cancel))!.Settings["sentinel_user"]);
        }
    }

    [Fact]
    public async Task Garnet_is_attached_by_a_Redis_URL()
    {
        RealStore.Require("garnet-server", "garnet-server");
        using var server = new RealStore("garnet-server", "--bind", "127.0.0.1", "--port", Port(0));
        await AwaitAsync("redis-cli", "-p", Port(0), "ping");

        await RunAsync($"redis://{_addresses[0]}");
    }

    [Fact]
    public async Task An_etcd_user_who_is_limited_to_a_prefix_can_name_it()
    {
        RealStore.Require("etcd", "etcd-server");
        var url = $"http://{_addresses[0]}";
        var peer = $"http://{_addresses[1]}";
        using var server = new RealStore("etcd", "--data-dir", "{data}/etcd", "--listen-client-urls", url,
            "--advertise-client-urls", url, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", $"default={peer}", "--bcrypt-cost", "4");
        await AwaitAsync("etcdctl", "--endpoints", url, "put", "/bench0", "theirs");
        string[] steps =
        [
            "user add root:all", "user grant-role root root", "user add ann:her-secret", "role add bench",
            "role grant-permission bench --prefix readwrite /bench/", "user grant-role ann bench", "auth enable",
        ];
        foreach (var step in steps)
        {
            await Tool.MustAsync("etcdctl", ["--endpoints", url, "--command-timeout", "60s", .. step.Split(' ')]);
        }

        var settings = new Dictionary<string, string> { ["user"] = "ann", ["password"] = "her-secret" };
        var options = new ExternalClientOptions { Nodes = [_addresses[0]], Seed = 1, Settings = settings };
        await using (var denied = ClientKind.Etcd.Connect(options))
        {
            await denied.GetAsync("k"u8.ToArray(), TimeSpan.FromSeconds(30));
            Assert.Contains("'prefix'", denied.Fault, StringComparison.Ordinal);
        }

        await RunAsync($"etcd://ann:her-secret@{_addresses[0]}/bench/", "--workload", "append");
        settings["prefix"] = "/bench/contract/";
        await using var client = ClientKind.Etcd.Connect(options);
        await ClientContract.HoldsAsync(client, canScan: true);
    }

    private static async Task<Summary> RunAsync(string nodes, params string[] more)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) =
            await HarnessProcess.RunAsync(["run", "--nodes", nodes, "--results", results.Root, .. Short.Split(' '), .. more]);

        Assert.True(exitCode == 0, output + error);
        Assert.DoesNotContain("her-secret", output + error, StringComparison.Ordinal);
        var summary = results.Run.ReadSummary()!;
        Assert.True(summary.Verdict == VerdictKind.Valid, output);
        return summary;
    }

    /// <summary>Repeats a command until the server has started.</summary>
    private static async Task AwaitAsync(string program, params string[] arguments)
    {
        var path = Installed.Program(program);
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        for (var polls = 0; await Tool.RunAsync(path, arguments) is (not 0, _, var error); polls++)
        {
            Assert.True(polls < 600, error);
            await poll.WaitForNextTickAsync(Cancel);
        }
    }

    private string Port(int server) => _addresses[server].Split(':')[1];
}
