using Testbed.Clients;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Servers that hold a user's data, attached by their connection strings.</summary>
[Concurrent]
public sealed class UsersServerTests
{
    private const string Short = "--duration 1s --warmup 0s --timeout 10s --max-lag 10s --no-report";

    private readonly string _address = StartedNode.FreeAddresses(1)[0];
    private ClientKind _kind = ClientKind.Resp;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Port => _address.Split(':')[1];

    [Fact]
    public async Task Nothing_pushes_the_users_keys_out_of_a_Redis_that_evicts()
    {
        RealStore.Require("redis-server", "redis-server");
        using var server = new RealStore(
            "redis-server", $"--bind 127.0.0.1 --port {Port} --maxmemory 64mb --maxmemory-policy allkeys-random".Split(' '));
        await AwaitAsync("SET theirs 1");
        await AskAsync("ACL SETUSER app on >her-secret ~* +get +set +del +ping +info");
        var url = $"--nodes redis://{_address}";

        await ExpectAsync(64, "allkeys-random", $"load {url} --data-set big --records 100000");
        await ExpectAsync(64, "allkeys-random", $"run {url} --records 100000 --dry-run");
        await ExpectAsync(64, "--allow-evictions", $"run {url} --workload cache --records 10 --dry-run");
        using var results = new ResultsDirectory();
        await ExpectAsync(4, "evicts the keys of other applications",
            $"run {url} --workload set --value-size 1KiB --rate max --clients 2 --duration 5m --warmup 0s --no-report --results {results.Root}");
        Assert.Contains(results.Run.ReadSummary()!.Causes, cause => cause.Kind == CauseKind.StoreFull);
        Assert.Equal("1", await AskAsync("DBSIZE"));

        // This user may not send batches.
        await ExpectAsync(0, "will write 2,000 records",
            $"load --nodes {_address},user=app,password=her-secret --data-set fits --records 2000");
        Assert.Equal("2002", await AskAsync("DBSIZE"));
        Assert.Contains("evicted_keys:0", await AskAsync("INFO stats"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Polls_of_Redis_share_a_connection_until_it_breaks()
    {
        RealStore.Require("redis-server", "redis-server");
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--port", Port);
        await AwaitAsync("PING");
        using var queries = ClientKind.Resp.OpenQueries!(new() { Nodes = [_address], Seed = 1 });

        var first = await queries.PollAsync("CLIENT ID", Cancel);
        Assert.Equal(first, await queries.PollAsync("CLIENT ID", Cancel));

        await AskAsync($"CLIENT KILL ID {first}");
        await Assert.ThrowsAsync<IOException>(() => queries.PollAsync("CLIENT ID", Cancel));
        Assert.NotEqual(first, await queries.PollAsync("CLIENT ID", Cancel));
    }

    [Theory]
    [InlineData($"run --records 20 --rate 50 {Short}")]
    [InlineData($"compare --vary rate=50,60 --records 20 {Short}")]
    [InlineData("doctor")]
    public async Task A_command_leaves_only_the_users_keys_unless_it_is_told_to_keep_its_own(string words)
    {
        RealStore.Require("redis-server", "redis-server");
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--port", Port, "--save", "");
        await AwaitAsync("SET theirs 1");
        using var results = new ResultsDirectory();
        var command = $"{words} --nodes redis://{_address} --results {results.Root}";

        await ExpectAsync(0, "", command);
        Assert.Equal("1", await AskAsync("DBSIZE"));

        await ExpectAsync(0, "in the store", command + " --clean-up false");
        Assert.NotEqual("1", await AskAsync("DBSIZE"));
    }

    [Fact]
    public async Task A_comparison_that_is_interrupted_while_it_loads_removes_its_records()
    {
        RealStore.Require("redis-server", "redis-server");
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--port", Port, "--save", "");
        await AwaitAsync("SET theirs 1");
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            $"compare --nodes redis://{_address} --vary rate=50,60 --records 2000000 --value-size 32 --results {results.Root}"
                .Split(' '));
        var exit = harness.WaitAsync();
        while (!exit.IsCompleted && (await AskAsync("DBSIZE")).Length < 5)
        {
            await Task.Yield();
        }

        await harness.SignalAsync("INT");

        Assert.True(await exit == 130, harness.Out + harness.Error);
        Assert.Equal("1", await AskAsync("DBSIZE"));
    }

    [Fact]
    public async Task A_load_deletes_its_records_once_Redis_evicts()
    {
        RealStore.Require("redis-server", "redis-server");
        using var server = new RealStore(
            "redis-server", $"--bind 127.0.0.1 --port {Port} --maxmemory 2gb --maxmemory-policy allkeys-random".Split(' '));
        await AwaitAsync("PING");

        var load = ExpectAsync(4, "its records were deleted",
            $"load --nodes redis://{_address} --data-set big --records 5000000 --value-size 64");
        while (!load.IsCompleted && (await AskAsync("DBSIZE")).Length < 5)
        {
            await Task.Yield();
        }

        await AskAsync("CONFIG SET maxmemory 4mb");
        await load;

        Assert.Equal("0", await AskAsync("DBSIZE"));
    }

    [Fact]
    public async Task MySQL_takes_small_batches_and_reports_its_configuration()
    {
        RealStore.Require("mysqld-8.4", "mysql-server from conda-forge");
        _kind = ClientKind.MySql;
        var common = $"--no-defaults --user={Environment.UserName} --datadir={{data}}/db --innodb-redo-log-capacity=8M --performance-schema=0";
        using var server = new RealStore("/bin/sh", "-c",
            $"mysqld-8.4 {common} --initialize-insecure --innodb-flush-method=nosync && exec mysqld-8.4 {common} --mysqlx=0 "
            + $"--socket={{data}}/s --bind-address=127.0.0.1 --port={Port} --max-allowed-packet=256K --sync-binlog=0");
        await AwaitAsync("CREATE DATABASE IF NOT EXISTS app");
        await AskAsync("CREATE USER ann IDENTIFIED BY 'her-secret'; GRANT ALL ON app.* TO ann");
        var url = $"--nodes jdbc:mysql://{_address}/app?user=ann&password=her-secret&useSSL=true&serverTimezone=UTC";

        await ExpectAsync(0, "1,000 records of", $"load {url} --data-set d --records 1000");
        using var results = new ResultsDirectory();
        await ExpectAsync(0, "replication could not be determined",
            $"run {url} --workload cas --records 20 --rate 50 --clean-up {Short} --results {results.Root}");
        Assert.Equal(new AttachedStore("os", null, "TLS, not verified"), results.Run.ReadManifest().Attached);
        Assert.Equal(VerdictKind.Valid, results.Run.ReadSummary()!.Verdict);
        await ExpectAsync(4, "certificate", $"run --nodes mysql://ann:her-secret@{_address}/app?sslaccept=strict --dry-run");
    }

    private static async Task ExpectAsync(int expected, string words, string command)
    {
        var (exitCode, output, error) = await HarnessProcess.RunAsync(command.Split(' '));

        Assert.True(exitCode == expected, $"exit {exitCode}\n{output}\n{error}");
        var printed = (output + error).Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        Assert.Contains(words, string.Join(' ', printed), StringComparison.Ordinal);
        Assert.DoesNotContain("her-secret", output + error, StringComparison.Ordinal);
    }

    /// <summary>Repeats a query until the server has started.</summary>
    private async Task AwaitAsync(string query)
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        for (var polls = 0; await Record.ExceptionAsync(() => AskAsync(query)) is { } error; polls++)
        {
            Assert.True(polls < 900, error.Message);
            await poll.WaitForNextTickAsync(Cancel);
        }
    }

    private async Task<string> AskAsync(string query)
    {
        var settings = new Dictionary<string, string> { ["database"] = _kind == ClientKind.MySql ? "mysql" : "0" };
        var options = new ExternalClientOptions { Nodes = [_address], Seed = 1, Settings = settings };
        using var queries = _kind.OpenQueries!(options);
        return await queries.QueryAsync(query, Cancel).WaitAsync(TimeSpan.FromSeconds(60), Cancel);
    }
}
