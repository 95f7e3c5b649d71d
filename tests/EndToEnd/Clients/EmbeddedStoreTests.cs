using Testbed.Client;
using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

public sealed class EmbeddedStoreTests : IDisposable
{
    private const string Init = """read l; echo '{"body":{"type":"init_ok","in_reply_to":1}}'""";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly ScratchDirectory _files;

    public EmbeddedStoreTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "power failures need Linux");
        _files = new ScratchDirectory();
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Theory, Concurrent]
    [InlineData("fsync", false)]
    [InlineData("os", true)]
    public async Task Sqlite_loses_commits_at_a_power_failure_only_where_it_does_not_sync_them(string level, bool loses)
    {
        Installed.Program("python3");
        using var results = new ResultsDirectory();
        var (_, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", Repository.Of("examples", "embedded", "sqlite.json"), "--durability", level,
            "--workload", "set", "--records", "10", "--rate", "50", "--warmup", "0s", "--duration", "3s",
            "--connections", "3", "--fault", "pause:all@200ms for 300ms", "--fault", "power-off:all@1500ms for 100ms",
            "--allow-outage", "--timeout", "10s", "--max-lag", "10s", "--no-report", "--results", results.Root,
        ]);

        var summary = results.Run.ReadSummary()!;
        Assert.True(loses ? summary.LostWrites > 0 : summary.Verdict == VerdictKind.Valid, output + error);
        Assert.Empty(results.Orphans());
    }

    [Fact, Concurrent]
    public async Task A_class_is_a_node_that_finds_its_directory_again_and_is_disposed_at_an_orderly_stop()
    {
        var system = StoreSpec.Embedded<SavedAtDisposal>().Description;
        await using var cluster = await StartAsync(system);
        await using var client = Connect(system, cluster);
        await ClientContract.HoldsAsync(client, canScan: false);

        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Patience)).Outcome);
        await cluster[0].KillAsync(Cancel);
        await cluster[0].StartAsync(Cancel);
        Assert.Equal(Outcome.NotFound, (await client.GetAsync(Key, Patience)).Outcome);

        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Patience)).Outcome);
        await cluster[0].StopAsync(Cancel);
        await cluster[0].StartAsync(Cancel);
        Assert.Equal(Key, (await client.GetAsync(Key, Patience)).Value.ToArray());
    }

    [Fact]
    public async Task A_write_that_the_program_dies_of_is_unknown_and_one_that_finds_it_down_has_failed()
    {
        var system = Script("""read l; echo stray; echo '{"body":{"type":"init_ok","in_reply_to":1}}'; read l; exit 3""");
        await using var cluster = await StartAsync(system);
        await using var client = Connect(system, cluster);

        Assert.Equal(Outcome.Unknown, (await client.PutAsync(Key, Key, Patience)).Outcome);
        await cluster.DisposeAsync();
        Assert.Equal(Outcome.Failed, (await client.PutAsync(Key, Key, TimeSpan.FromMilliseconds(500))).Outcome);
    }

    [Fact]
    public async Task After_a_timeout_the_program_gets_one_request_at_a_time()
    {
        var system = Script("""read l; echo '{"body":{"type":"init_ok","in_reply_to":1}}'; while read l; do :; done""");
        await using var cluster = await StartAsync(system);
        await using var client = Connect(system, cluster);
        var brief = TimeSpan.FromMilliseconds(200);

        Assert.Equal(Outcome.Unknown, (await client.PutAsync(Key, Key, brief)).Outcome);
        var sent = client.PutAsync(Key, Key, Patience);
        Assert.Equal(Outcome.Failed, (await client.PutAsync(Key, Key, brief)).Outcome);
        Assert.Equal(1, client.Counters()[ClientCounterNames.Refused]);
        Assert.Equal(1, client.Counters()[ClientCounterNames.Connections]);
        await cluster[0].KillAsync(Cancel);
        Assert.Equal(Outcome.Unknown, (await sent).Outcome);
    }

    [Theory]
    [InlineData("echo 'the file is locked' >&2; exit 1")]
    [InlineData("""read l; echo '{"body":{"type":"error","code":13,"text":"the file is locked","in_reply_to":1}}'; cat""")]
    public async Task A_program_that_cannot_open_its_store_does_not_start_and_says_why(string script)
    {
        var failure = await Assert.ThrowsAsync<ClusterStartException>(() => StartAsync(Script(script)));

        Assert.Contains("the file is locked", failure.Message, StringComparison.Ordinal);
    }

    [Fact, Concurrent]
    public async Task A_read_is_retried_after_a_transient_error()
    {
        var system = Script(Init + """

            reply() { read -r l; n=${l#*msg_id?:}; echo '{"body":{'$1',"in_reply_to":'${n%%,*}'}}'; }
            reply '"type":"error","code":11'
            reply '"type":"read_ok","value":"v"'
            read l
            """);
        await using var cluster = await StartAsync(system);
        await using var client = Connect(system, cluster);

        Assert.Equal(Outcome.Ok, (await client.GetAsync(Key, Patience)).Outcome);
    }

    [Fact]
    public async Task Stray_output_of_an_earlier_life_is_among_the_notes()
    {
        await using var cluster = await StartAsync(Script($"echo; mkdir once && echo banner; {Init}; read l"));
        await cluster[0].KillAsync(Cancel);
        await cluster[0].StartAsync(Cancel);

        Assert.Contains(cluster.Notes, note => note.Contains("'banner'", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_line_that_is_too_long_fails_the_client_and_does_not_end_the_program()
    {
        var system = Script($"{Init}; read l; head -c 34000000 /dev/zero; read l");
        await using var cluster = await StartAsync(system);
        await using var client = Connect(system, cluster);

        var write = await client.PutAsync(Key, Key, Patience);
        var read = await client.GetAsync(Key, Patience);

        Assert.Equal(Outcome.Unknown, write.Outcome);
        Assert.Equal(write.Reason, read.Reason);
        Assert.Contains("32 MiB", client.Fault, StringComparison.Ordinal);
        Assert.Equal(NodeState.Up, cluster[0].State);
    }

    [Theory]
    [InlineData($"{Init}; read l; echo > saved")]
    [InlineData($"trap 'echo > saved; exit 0' TERM; {Init}; read l")]
    public async Task A_stop_lets_a_program_save_at_the_end_of_its_input_or_in_its_handler(string script)
    {
        await using var cluster = await StartAsync(Script(script));

        await cluster[0].StopAsync(Cancel);

        Assert.True(File.Exists(Path.Combine(_files.Path, "data", "n0", "saved")));
    }

    private ExternalSystem Script(string script)
    {
        File.WriteAllText(Path.Combine(_files.Path, "store.sh"), script);
        return ExternalSystems.Restore(Path.Combine(_files.Path, "store.json"), """
            { "promises": "linearizable", "client": "embedded", "start": { "program": "sh", "arguments": "{here}/store.sh" } }
            """);
    }

    private async Task<Cluster> StartAsync(SystemDescription system) => await Cluster.StartAsync(new ClusterOptions
    {
        Strategy = system.Name, System = system, Nodes = 1, Durability = Durability.Fsync, Seed = 1,
        LogDirectory = _files.Path, DataDirectory = Path.Combine(_files.Path, "data"),
    }, options => new ProcessHost(options), Cancel);

    private static IKvClient Connect(SystemDescription system, Cluster cluster) => system.Client.Connect(
        new KvClientOptions { Strategy = system.Name, Nodes = cluster.Addresses, Seed = 1 }, SystemSettings.None);

    /// <summary>It has no lock, and writes to the disk only when it is disposed.</summary>
    private sealed class SavedAtDisposal(string directory) : IStoreClient, IDisposable
    {
        private readonly Dictionary<string, byte[]> _values =
            Directory.GetFiles(directory).ToDictionary(file => Path.GetFileName(file), File.ReadAllBytes);

        public Task<byte[]?> ReadAsync(string key, CancellationToken cancel) =>
            Task.FromResult(_values.GetValueOrDefault(key));

        public Task WriteAsync(string key, byte[] value, CancellationToken cancel) =>
            Task.FromResult(_values[key] = value);

        public Task DeleteAsync(string key, CancellationToken cancel) => Task.FromResult(_values.Remove(key));

        public Task<bool> CompareAndSetAsync(string key, byte[]? expected, byte[] value, CancellationToken cancel)
        {
            var holds = _values.TryGetValue(key, out var old) ? expected?.SequenceEqual(old) == true : expected is null;
            if (holds)
            {
                _values[key] = value;
            }

            return Task.FromResult(holds);
        }

        public void Dispose()
        {
            foreach (var (key, value) in _values)
            {
                File.WriteAllBytes(Path.Combine(directory, key), value);
            }
        }
    }
}
