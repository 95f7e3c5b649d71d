using Testbed.Harness.Clusters.Processes;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Clients;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>The example of <c>--app</c>, before and after the fix that its guide gives.</summary>
[Concurrent]
public sealed class AppTests : IDisposable
{
    private const string Fix = "retry_on_error=[redis.ReadOnlyError]";

    private readonly ResultsDirectory _results = new();
    private readonly ResultsDirectory _example = new();

    public void Dispose()
    {
        _results.Dispose();
        _example.Dispose();
    }

    [Fact]
    public async Task The_example_stays_on_the_old_primary()
    {
        var (exitCode, output) = await RunAsync(code => code);

        Assert.StartsWith("FOUND, LIMIT MISSED  The application did not recover from failover 1", output, StringComparison.Ordinal);
        Assert.Contains("read only replica", _results.Run.ReadSummary()!.App!.LastFailure, StringComparison.Ordinal);
        Assert.Equal(1, exitCode);
    }

    [Fact]
    public async Task The_example_passes_with_the_fix_of_its_guide()
    {
        Assert.Contains(Fix, File.ReadAllText(Repository.Of("docs", "guides", "application.md")), StringComparison.Ordinal);

        var (exitCode, output) = await RunAsync(code => code.Replace("redis.Redis(", $"redis.Redis({Fix}, ", StringComparison.Ordinal));

        var summary = _results.Run.ReadSummary()!;
        Assert.True((exitCode, summary.Verdict) == (0, VerdictKind.Valid), output);
        Assert.InRange(summary.App!.Losses!.Acknowledged, 100, long.MaxValue);
    }

    private async Task<(int ExitCode, string Output)> RunAsync(Func<string, string> edit)
    {
        RealStore.Require("redis-server", "redis-server");
        RealStore.Require("haproxy", "haproxy");
        Installed.Require(Directory.Exists("/usr/lib/python3/dist-packages/redis"), "python3-redis is not installed");
        foreach (var file in Directory.EnumerateFiles(Repository.Of("examples", "app")))
        {
            File.WriteAllText(Path.Combine(_example.Root, Path.GetFileName(file)), edit(File.ReadAllText(file)));
        }

        var variables = new Dictionary<string, string>(HarnessProcess.FastStart)
        {
            ["PORTS"] = string.Join(' ', Ports.Choose(4)),
            ["PYTHON"] = "/usr/bin/python3",
            ["HARNESS"] = "dotnet " + Path.Combine(HarnessProcess.DirectoryPath, "harness.dll"),
        };
        var (exitCode, output, error) = await Tool.RunAsync("bash",
        [
            Path.Combine(_example.Root, "run.sh"), "--warmup", "0s", "--rate", "50", "--max-lag", "30s", "--no-report",
            "--limit", "app.outage < 10s", "--limit", "app.lost <= 0%", "--results", _results.Root,
        ], variables);
        return (exitCode, output + error);
    }
}
