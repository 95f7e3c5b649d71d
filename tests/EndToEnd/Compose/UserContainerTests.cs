using Testbed.Tests.EndToEnd.Docker;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Compose;

[DockerLane]
public sealed class UserContainerTests
{
    private const string Address = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}";

    [Fact]
    public async Task A_primary_behind_a_balancer_is_found_and_its_faults_are_undone_even_after_the_harness_is_killed()
    {
        await using var project = new UserProject("postgres.yml");
        await project.UpAsync("postgres", "haproxy");
        await project.AwaitAsync("a-standby", "pg_isready -h analytics && psql -p 5433 -c 'TABLE pg_stat_wal_receiver' | grep streaming");
        var url = $"postgres://app:shop-secret@localhost:{project.Port}/app";
        var primary = await project.ContainerAsync("primary");
        var before = await StateAsync();

        // As on macOS, the harness may not dial the containers' addresses.
        using var results = new ResultsDirectory();
        await using var whole = Start(project, url, results,
            "--node-access", "published", "--duration", "6s", "--fault", "kill:leader@2s for 2s");
        Assert.True(await whole.WaitAsync() == 0, whole.Out + whole.Error);
        var summary = results.Run.ReadSummary()!;
        Assert.Contains(summary.Notes, note => note.Contains($"{primary} (primary); left", StringComparison.Ordinal));
        Assert.Equal([0, 1], summary.Nodes.Select(node => node.Restarts));
        Assert.All(summary.Nodes, node => Assert.True(node is { CpuSeconds: > 0, MaxRssBytes: > 0 }, $"{node}"));
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));

        using var abandoned = new ResultsDirectory();
        await using var killed = Start(project, url, abandoned, "--allow-outage", "--duration", "120s",
            "--fault", "throttle:n0@0s to 0.01", "--fault", "partition:n0|n1@1s", "--fault", "kill:n1@5s");
        await killed.WaitForAsync("throttled after");
        await killed.WaitForAsync("blackhole routes");
        await killed.WaitForAsync("ended with exit code");
        await killed.SignalAsync("KILL");
        await killed.WaitAsync();
        Assert.Equal(3, (await StateAsync()).Except(before).Count());
        await RefusesAsync(project, url, "pause:n0@1s for 1s", 4, "harness cluster prune");

        Assert.Equal(0, (await HarnessProcess.RunAsync("cluster", "prune")).ExitCode);
        Assert.Equal(before, await StateAsync());
        Assert.Empty(await DockerEngine.LeftOfAsync(abandoned.Run.RunId));

        // Without care, Docker would give the second node to stop the address of the first.
        var addresses = await AddressesAsync();
        var lower = Version.Parse(addresses[0]) < Version.Parse(addresses[1]) ? 0 : 1;
        await project.AwaitAsync("a-standby", "psql -h primary -c 'TABLE pg_stat_replication' | grep streaming");
        using var crossed = new ResultsDirectory();
        await using var both = Start(project, url, crossed, "--allow-outage", "--duration", "120s",
            "--fault", $"kill:n{lower}@0s for 8s", "--fault", $"kill:n{1 - lower}@2s for 1s");
        await both.WaitForAsync("container started");
        await both.SignalAsync("INT");
        await both.WaitAsync();
        Assert.Equal(addresses, await AddressesAsync());

        Task<string[]> AddressesAsync() =>
            Task.WhenAll(project.InspectAsync("a-standby", Address), project.InspectAsync("primary", Address));

        Task<string[]> StateAsync() => Task.WhenAll(
            project.InspectAsync("primary", "{{.State.Status}} {{json .HostConfig.RestartPolicy}} {{json .Mounts}}"),
            project.InspectAsync("a-standby", "{{.HostConfig.NanoCpus}} {{.HostConfig.CpuQuota}}"),
            project.RoutesAsync("a-standby"), project.InspectAsync("app", "{{json .State}}"),
            project.InspectAsync("analytics", "{{json .State}}"), project.InspectAsync("balancer", "{{json .State}}"));
    }

    [Fact]
    public async Task A_partitioned_Redis_primary_serves_clients_while_Sentinels_replace_it_and_Ctrl_C_undoes_that()
    {
        await using var project = new UserProject("redis.yml");
        await project.UpAsync("redis");
        foreach (var sentinel in (string[])["sentinel1", "sentinel2", "sentinel3"])
        {
            await project.AwaitAsync(sentinel, "redis-cli -p 26379 info sentinel | grep slaves=1,sentinels=3");
        }

        var url = $"redis://127.0.0.1:{project.Port}";
        await RefusesAsync(project, url, "kill:follower@1s for 1s", 64, "keeps writes only in memory");

        var routes = await project.RoutesAsync("first");
        var address = await project.InspectAsync("first", Address);
        using var results = new ResultsDirectory();
        await using var harness = Start(project, url, results, "--duration", "120s", "--fault", "partition:leader@1s");
        await harness.WaitForAsync("blackhole routes");
        await project.AwaitAsync("second", "redis-cli info replication | grep role:master");
        Assert.Equal("OK\n", await Tool.MustAsync("redis-cli", ["-h", address, "set", "apart", "1"]));
        await harness.SignalAsync("INT");
        await harness.WaitAsync();

        Assert.Contains("the kernel had discarded", harness.Out + harness.Error, StringComparison.Ordinal);
        Assert.Equal(routes, await project.RoutesAsync("first"));
        Assert.Equal("PONG\n", await project.ShellAsync("second", "redis-cli -h first ping"));
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));
    }

    [Fact]
    public async Task A_password_is_read_from_a_file_that_the_engine_sends_in_chunks_and_an_unreadable_file_is_named()
    {
        await using var project = new UserProject("files.yml");
        await project.UpAsync("redis");
        await project.AwaitAsync("long", "redis-cli ping | grep NOAUTH");
        await project.AwaitAsync("unreadable", "redis-cli ping | grep NOAUTH");

        var read = await HarnessProcess.RunAsync("run", "--compose", project.Name, "--containers", "long", "--dry-run");
        var unread = await HarnessProcess.RunAsync("run", "--compose", project.Name, "--containers", "unreadable", "--dry-run");

        Assert.Contains("/data/long.conf of long", read.Out, StringComparison.Ordinal);
        Assert.Contains("could not read /data in unreadable", unread.Error, StringComparison.Ordinal);
    }

    private static async Task RefusesAsync(UserProject project, string url, string fault, int exitCode, string reason)
    {
        using var results = new ResultsDirectory();
        await using var harness = Start(project, url, results, "--duration", "5s", "--fault", fault);
        Assert.True(await harness.WaitAsync() == exitCode, harness.Out + harness.Error);
        Assert.Contains(reason, harness.Error, StringComparison.Ordinal);
    }

    private static HarnessProcess Start(
        UserProject project, string url, ResultsDirectory results, params string[] more) =>
        HarnessProcess.Start([
            "run", "--nodes", url, "--compose", project.Name, "--workload", "a", "--records", "50", "--rate", "50",
            "--warmup", "0s", "--max-lag", "10s", "--no-report", "--results", results.Root, .. more]);
}
