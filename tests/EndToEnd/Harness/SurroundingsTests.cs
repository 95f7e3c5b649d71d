using System.Text.RegularExpressions;
using Testbed.Tests.EndToEnd.Clients;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>What runs of external stores take from the user's machine, and what they leave there.</summary>
[Concurrent]
public sealed class SurroundingsTests : IDisposable
{
    private readonly ResultsDirectory _results = new();

    private string[] Run =>
    [
        "run", "--workload", "a", "--durability", "os", "--records", "20", "--rate", "50", "--warmup", "0s",
        "--duration", "4s", "--max-lag", "10s", "--timeout", "5s", "--no-report", "--results", _results.Root,
    ];

    public void Dispose() => _results.Dispose();

    [Fact]
    public async Task PostgreSQL_ignores_the_variables_of_the_user_and_leaves_no_shared_memory()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "shared memory is read from /proc");
        StoreContractTests.Require("postgres");
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [.. Run, "--system", "postgres", "--nodes", "2"],
            ("PGDATABASE", "myapp"), ("PGOPTIONS", "-c default_transaction_read_only=on"));

        Assert.True(exitCode == 0, output + error);
        var postmasters = Directory.GetFiles(_results.Run.LogDirectory, "n?.log")
            .Select(log => Regex.Match(File.ReadAllText(log), @"\[(\d+)\] LOG: +starting PostgreSQL").Groups[1].Value)
            .Where(pid => pid.Length > 0).ToList();
        var creators = File.ReadLines("/proc/sysvipc/shm")
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[4]);
        Assert.Equal(2, postmasters.Count);
        Assert.Empty(creators.Intersect(postmasters));
    }

    /// <summary>Older versions refuse nobody their status, so the probe asks for a page that none has.</summary>
    [Fact]
    public async Task The_leader_of_an_etcd_that_refuses_its_status_is_found_by_the_fallback()
    {
        StoreContractTests.Require("etcd");
        var description = Path.Combine(_results.Root, "refusing.json");
        File.WriteAllText(description, """{ "like": "etcd", "leader": { "http": "/refused" } }""");

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [.. Run, "--system", description, "--nodes", "3", "--fault", "pause:leader@0s for 200ms"]);

        Assert.True(exitCode == 0, output + error);
        Assert.NotNull(Assert.Single(_results.Run.ReadFaults()).HealedNs);
    }
}
