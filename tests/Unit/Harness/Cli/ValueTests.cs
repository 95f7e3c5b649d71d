using Testbed.Harness.Planning;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Numbers, sizes, rates, times and words as people type them.</summary>
public sealed class ValueTests
{
    [Theory]
    [InlineData("1KiB", 1024)]
    [InlineData("1k", 1024)]
    [InlineData("1K", 1024)]
    [InlineData("1KB", 1000)]
    [InlineData("1kB", 1000)]
    [InlineData("1 KiB", 1024)]
    [InlineData("1.5kib", 1536)]
    [InlineData("2,000", 2000)]
    [InlineData("2 000 bytes", 2000)]
    [InlineData("4_096", 4096)]
    [InlineData("0.5M", 524_288)]
    public async Task Sizes_are_read_with_any_unit(string text, int bytes) =>
        Assert.Equal(bytes, (await Run("--value-size", text)).Data.ValueBytes);

    [Theory]
    [InlineData("+2000", 2000)]
    [InlineData("1k", 1000)]
    [InlineData("2,000", 2000)]
    [InlineData("1.5K", 1500)]
    [InlineData("3M", 3_000_000)]
    [InlineData("1'000'000", 1_000_000)]
    public async Task Counts_go_by_thousands(string text, int count) =>
        Assert.Equal(count, (await Run("--records", text)).Data.Records);

    [Theory]
    [InlineData("2k", 2000.0)]
    [InlineData("2,000", 2000.0)]
    [InlineData("2000/s", 2000.0)]
    [InlineData("1.5k ops/s", 1500.0)]
    [InlineData("1500.250", 1500.25)]
    [InlineData("250.000", 250.0)]
    [InlineData("0.125", 0.125)]
    [InlineData("MAX", null)]
    public async Task Rates_go_by_thousands_too(string text, double? rate) =>
        Assert.Equal(rate, (await Run("--rate", text)).RatePerSecond);

    [Theory]
    [InlineData("30", 30)]
    [InlineData("30sec", 30)]
    [InlineData("30 s", 30)]
    [InlineData("1m30s", 90)]
    [InlineData("1m 30s", 90)]
    [InlineData("1.5 min", 90)]
    [InlineData("2 Minutes", 120)]
    [InlineData("500ms", 0.5)]
    public async Task Times_are_read_with_any_unit_and_are_seconds_without(string text, double seconds) =>
        Assert.Equal(seconds, (await Run("--duration", text)).Load.DurationNanos / 1e9);

    [Theory]
    [InlineData("--value-size", "1,5")]
    [InlineData("--value-size", "2.000")]
    [InlineData("--records", "2.000")]
    [InlineData("--rate", "1,5")]
    [InlineData("--rate", "1,5k")]
    [InlineData("--min-goodput", "1.000.000")]
    [InlineData("--clients", "1,5")]
    public async Task What_can_be_read_in_two_ways_is_refused_with_both_forms(string option, string text)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run("run", option, text));
        Assert.StartsWith($"{option}: '{text}' is not ", cli.ErrorLines[0], StringComparison.Ordinal);
        Wording.Hold(cli.ErrorLines[0]);
    }

    [Theory]
    [InlineData("--timeout 500")]
    [InlineData("--max-read-p99 50")]
    [InlineData("--duration 1h30")]
    [InlineData("--duration 3.600")]
    [InlineData("--records 1.2345k")]
    public async Task What_could_mean_something_else_is_refused(string line)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(["run", .. line.Split(' ')]));
        Wording.Hold(cli.ErrorLines[0]);
    }

    [Fact]
    public async Task Words_may_be_in_capitals()
    {
        var options = await Run("--strategy", "Raft", "--durability", "FSync", "--kill", "1", "--kill-role", "Leader",
            "--workload", "A", "--fault", "Pause:Leader@10 for 5");
        Assert.Equal(("raft", "fsync", "primary"),
            (options.System.Name, options.Store.Level.Word(), options.Faults.Request.KillRole));
        Assert.Equal(2, options.CompileFaults().Faults.Count);
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("compare", "--strategies", "Raft, ECC"));
        Assert.Equal(["raft", "ecc"], cli.Comparison!.Strategies);
    }

    private static async Task<RunRequest> Run(params string[] options)
    {
        using var cli = new CliRun();
        Assert.Equal((0, ""), (await cli.Run(["run", .. options]), cli.Error));
        return cli.Captured!;
    }
}
