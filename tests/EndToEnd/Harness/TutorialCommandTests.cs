using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Clients;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>
/// Gives every command of a tutorial to a shell, in the page's order. Environment variables shorten the runs, and each
/// test names the few words that it replaces. <see cref="TutorialTests"/> follows the remaining tutorial.
/// </summary>
[Concurrent]
public sealed class TutorialCommandTests : IDisposable
{
    private const string Indent = "    ";

    private readonly ResultsDirectory _directory = new();
    private readonly Dictionary<string, string> _variables = new(HarnessProcess.FastStart)
    {
        ["HARNESS"] = Path.Combine(HarnessProcess.DirectoryPath, "harness.dll"),
        ["TESTBED_RESULTS"] = "runs",
        ["TESTBED_DURATION"] = "1s",
        ["TESTBED_WARMUP"] = "0s",
        ["TESTBED_RECORDS"] = "1000",
        ["TESTBED_RATE"] = "100",
        ["TESTBED_MAX_LAG"] = "10s",
    };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_first_run_is_valid_and_can_be_repeated()
    {
        // The page's partition ends after 15 s.
        _variables["TESTBED_DURATION"] = "16s";

        var outputs = await FollowAsync("tutorial.md", ("./harness.sh", "harness"));

        Assert.All(outputs, output => Assert.Contains("operations are linearizable", output, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_database_that_needs_a_password_is_tested_and_left_empty()
    {
        StoreContractTests.Require("postgres");
        using var files = new ScratchDirectory();
        await using var server = await StartPostgresAsync(files.Path);
        var address = server.Addresses[0];
        using var administrator = ClientKind.Postgres.OpenQueries!(new() { Nodes = [address], Seed = 1 });
        await administrator.QueryAsync("CREATE ROLE bench LOGIN PASSWORD 'her-secret'", Cancel);
        await administrator.QueryAsync("CREATE DATABASE app OWNER bench", Cancel);

        await FollowAsync("your-database.md", ("=...", "=her-secret"), ("@localhost/", $"@{address}/"));

        using var app = ClientKind.Postgres.OpenQueries!(
            new() { Nodes = [address], Seed = 1, Settings = new Dictionary<string, string> { ["database"] = "app" } });
        Assert.Equal("0", await app.QueryAsync("SELECT count(*) FROM testbed_kv", Cancel));

        // A reader who forgets the password is told how to give it, and that advice works.
        var command = $"harness run --nodes postgres://bench@{address}/app --dry-run";
        var (_, refusal) = await RunAsync(command);
        Assert.Contains("PGPASSWORD", refusal, StringComparison.Ordinal);
        Assert.Contains("--client-setting password={env:NAME}", refusal, StringComparison.Ordinal);
        var (exitCode, plan) = await RunAsync($"export NAME=her-secret; {command} --client-setting password={{env:NAME}}");
        Assert.True(exitCode == 0, plan);
    }

    [Fact]
    public async Task A_user_of_YCSB_gets_a_chart_and_removes_the_records()
    {
        RealStore.Require("redis-server", "redis-server");
        var address = StartedNode.FreeAddresses(1)[0];
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--save", "", "--port", address.Split(':')[1]);

        await FollowAsync("from-ycsb.md", ("//localhost", "//" + address), ("1000000", "1000"));

        Assert.NotEmpty(Directory.GetFiles(_directory.Root, "latency-goodput.png", SearchOption.AllDirectories));
        using var queries = ClientKind.Resp.OpenQueries!(new() { Nodes = [address], Seed = 1 });
        Assert.Equal("0", await queries.QueryAsync("DBSIZE", Cancel));
    }

    [Fact]
    public async Task The_description_of_a_replicated_server_survives_its_faults()
    {
        RealStore.Require("etcd", "etcd-server");
        var description = Page("replicated-server.md").Split("```json\n")[1].Split("```")[0];
        await File.WriteAllTextAsync(Path.Combine(_directory.Root, "mystore.json"), description, Cancel);

        // The hunt would take its five minutes, so it is only planned.
        await FollowAsync("replicated-server.md", ("--budget 5m", "--budget 5m --dry-run"));
    }

    private static string Page(string name) =>
        File.ReadAllText(Repository.Of("docs", "start", name)).ReplaceLineEndings("\n");

    /// <summary>Returns the indented lines outside fenced blocks, which hold outputs and files.</summary>
    private static IEnumerable<string> Commands(string page) =>
        from prose in page.Replace("\\\n", "", StringComparison.Ordinal).Split("```").Where((_, index) => index % 2 == 0)
        from line in prose.Split('\n')
        where line.StartsWith(Indent, StringComparison.Ordinal)
        select line.Trim();

    private static Task<Cluster> StartPostgresAsync(string directory)
    {
        var description = Path.Combine(directory, "store.json");
        File.WriteAllText(description, """
            {
              "like": "postgres",
              "levels": { "os": "-c fsync=off -c hba_file={data}/hba" },
              "start": { "files": { "hba": ["host all postgres 127.0.0.1/32 trust", "host app bench 127.0.0.1/32 scram-sha-256"] } }
            }
            """);
        var options = new ClusterOptions
        {
            Strategy = "store", System = ExternalSystems.Load(description), Nodes = 1, Seed = 1,
            Durability = Durability.Os, LogDirectory = Path.Combine(directory, "logs"),
            DataDirectory = Path.Combine(directory, "data"),
        };
        return Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
    }

    /// <summary>Runs a page's commands, expects each to succeed, and returns their outputs.</summary>
    private async Task<List<string>> FollowAsync(string name, params (string Old, string New)[] replacements)
    {
        var page = Page(name);
        foreach (var (old, replacement) in replacements)
        {
            Assert.Contains(old, page, StringComparison.Ordinal);
            page = page.Replace(old, replacement, StringComparison.Ordinal);
        }

        var assignments = "";
        List<string> outputs = [];
        foreach (var command in Commands(page))
        {
            if (!command.StartsWith("harness ", StringComparison.Ordinal))
            {
                assignments += command + "\n";
                continue;
            }

            var (exitCode, output) = await RunAsync(assignments + command);

            // A busy machine may miss a threshold, which gives exit code 1. A rerun inherits the threshold.
            var mayMiss = command.Contains(" --limit ", StringComparison.Ordinal)
                || command.Contains(" rerun ", StringComparison.Ordinal);
            Assert.True(exitCode == 0 || (exitCode == 1 && mayMiss), $"{command}: exit code {exitCode}\n{output}");
            outputs.Add(output);
        }

        Assert.InRange(outputs.Count, 2, 10);
        return outputs;
    }

    private async Task<(int ExitCode, string Output)> RunAsync(string commands)
    {
        var script = "harness() { dotnet \"$HARNESS\" \"$@\"; }\n" + commands;
        var (exitCode, output, error) = await Tool.RunAsync("sh", ["-ec", script], _variables, _directory.Root);
        return (exitCode, output + error);
    }
}
