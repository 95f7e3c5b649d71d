using System.Text.Json;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Cli;

public sealed class StageOptionTests
{
    private const long Second = 1_000_000_000;
    private const string Spike = "1000 for 20s then 8000 for 10s then 1000 for 40s";

    [Theory]
    [InlineData(Spike, Spike)]
    [InlineData("1000..20000", "1000..20000")]
    [InlineData("0.5 .. 2.5 FOR 2, then 7", "0.5..2.5 for 2s then 7")]
    [InlineData("0..1000", "0..1000")]
    [InlineData("100 for 10s then 0 for 5s then 100", "100 for 10s then 0 for 5s then 100")]
    [InlineData("1000 ops/s for 20 s then 2 000 for 2 minutes", "1000 for 20s then 2000 for 2m")]
    [InlineData("1k...20k", "1000..20000")]
    [InlineData("1000 ops/s … 20000 ops/s for 1m 30s", "1000..20000 for 90s")]
    [InlineData("9 .. .5", "9..0.5")]
    public void Stages_are_stored_as_they_were_meant(string text, string stored) =>
        Assert.Equal(stored, RateText.Write(RateText.Read(text)));

    [Fact]
    public async Task Stages_with_lengths_set_the_duration_and_the_estimates()
    {
        using var cli = new CliRun();
        cli.Variables["TESTBED_DURATION"] = "5s";

        Assert.Equal(0, await cli.Run("run", "--rate", Spike, "--warmup", "2s", "--kill", "1"));

        var load = cli.Captured!.Load;
        Assert.Equal(70 * Second, load.DurationNanos);
        Assert.Equal(142_000, load.Shape.OperationsIn(load.ExpectedNanos));

        // A store that keeps old revisions for five seconds must have space for those of the spike.
        var writes = RunSize.Planned(load, cli.Captured.Data.Workload, sharesRecords: false).Writes;
        Assert.Equal(0.05 * 40_000, writes.UpdatesIn(5 * Second), 0.001);
    }

    [Fact]
    public async Task A_comparison_does_not_shorten_a_ramp()
    {
        using var cli = new CliRun();

        Assert.Equal(0, await cli.Run("compare", "--systems", "raft,ecc", "--rate", "100..900"));

        var rounds = cli.Comparison!.Rounds[0];
        Assert.Equal(30 * Second, rounds.Shape(rounds.Sides[0], rounds.Main, 0).Load.DurationNanos);
    }

    [Fact]
    public void A_generator_gets_the_same_stages()
    {
        var shape = ((LoadShape.Staged)RateText.Read("5 for 1s then 5..9")).Within(Second, 3 * Second);
        var type = GeneratorJson.Default.LoadOptions;

        var json = JsonSerializer.Serialize(new LoadOptions { Seed = 1, Shape = shape }, type);

        var received = JsonSerializer.Deserialize(json, type)!.Shape;
        Assert.Equal(5 + 5 + 14, received.OperationsIn(4 * Second));
    }

    [Theory]
    [InlineData("has a stage without a length", "run", "--rate", "5 then 9 for 1s")]
    [InlineData("is not a stage", "run", "--rate", "5 for 1s then")]
    [InlineData("offers no operations", "run", "--rate", "0 for 5s then 0")]
    [InlineData("is not a valid rate", "run", "--rate", "1k....20k")]
    [InlineData("or a ramp such as", "run", "--rate", "1000 to 20000")]
    [InlineData("'max' is not a valid rate", "run", "--rate", "max for 5s")]
    [InlineData("is not the length of a stage", "run", "--rate", "5 for 0s")]
    [InlineData("omit --duration", "run", "--rate", Spike, "--duration", "9s")]
    [InlineData("raise --duration", "run", "--rate", "5 for 40s then 9")]
    [InlineData("need a run of fixed length", "run", "--rate", "5..9", "-p", "operationcount=9")]
    [InlineData("need a run of fixed length", "run", "--rate", "5..9", "--failovers", "1")]
    [InlineData("add --retries", "run", "--backoff", "5ms")]
    [InlineData("no fault, and no spike", "run", "--rate", "5..9", "--limit", "recovery < 5s")]
    [InlineData("chooses its own rates", "find-rate", "--rate", "5..9", "--limit", "read.p99 < 5ms")]
    [InlineData("chooses its own rates", "hunt", "--rate", "5..9")]
    [InlineData("chooses its own rates", "gate", "--rate", "5..9", "--baseline", "git:main")]
    public async Task A_mistake_is_refused_in_one_line(string phrase, params string[] arguments)
    {
        using var cli = new CliRun();

        Assert.Equal(ExitCodes.Usage, await cli.Run(arguments));
        Assert.Contains(phrase, Assert.Single(cli.ErrorLines), StringComparison.Ordinal);
    }
}
