using System.Globalization;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Tests.EndToEnd.Harness;

[Concurrent]
public sealed class PruneCommandTests
{
    [Fact]
    public async Task A_fault_by_commands_is_undone_by_prune_after_the_harness_is_killed_even_without_Docker()
    {
        var server = Installed.Program("redis-server");
        using var directory = new ResultsDirectory();
        using var results = new ResultsDirectory();
        Directory.CreateDirectory(directory.Root);
        var port = Ports.Choose(1)[0].ToString(CultureInfo.InvariantCulture);
        using var redis = System.Diagnostics.Process.Start(
            server, ["--bind", "127.0.0.1", "--port", port, "--save", "", "--dir", directory.Root, "--logfile", "log"]);
        try
        {
            var description = Path.Combine(directory.Root, "mine.json");
            await File.WriteAllTextAsync(description, $$"""
                { "like": "redis", "names": ["{{redis.Id}}"],
                  "faults": { "pause": { "inject": ["sh", "-c", "kill -STOP $1", "sh", "{name}"],
                                         "undo": ["sh", "-c", "kill -CONT $1", "sh", "{name}"] } } }
                """, TestContext.Current.CancellationToken);
            (string, string)[] environment =
                [("XDG_STATE_HOME", directory.Root), ("DOCKER_HOST", $"unix://{directory.Root}/none.sock")];
            await using var killed = HarnessProcess.Start(
                [
                    "run", "--system", description, "--cluster", "attach", "--nodes", "127.0.0.1:" + port,
                    "--records", "20", "--rate", "20", "--warmup", "0s", "--duration", "120s", "--allow-outage",
                    "--fault", "pause:n0@0s for 100s", "--results", results.Root,
                ],
                environment);
            await killed.WaitForAsync("no longer ready");
            await killed.SignalAsync("KILL");
            await killed.WaitAsync();
            Assert.Equal('T', ProcessStat.Read(redis.Id)!.State);

            await using var prune = HarnessProcess.Start(["cluster", "prune"], environment);
            Assert.True(await prune.WaitAsync() == 0, prune.Out + prune.Error);
            Assert.NotEqual('T', ProcessStat.Read(redis.Id)!.State);
            Assert.Empty(Directory.GetFiles(Path.Combine(directory.Root, "testbed", "undo")));
        }
        finally
        {
            redis.Kill();
        }
    }
}
