using Testbed.Harness;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Whole runs of one failover in virtual time, on a store or a machine with little capacity.</summary>
[Slow]
public sealed class RateTrialTests : IDisposable
{
    private const int Cpus = 2;

    private readonly VirtualClock _time = new();
    private readonly ScratchDirectory _results = new();
    private readonly FakeHost _host;
    private readonly MemoryStore _store;
    private readonly long _begun;
    private double? _lostAt;
    private double _busyUntil;

    public RateTrialTests()
    {
        _begun = _time.GetTimestamp();
        _host = new FakeHost(_time);
        _host.Says = node => new() { ["role"] = node == Leader() ? "leader" : "follower" };
        _store = new MemoryStore(_host, _time) { Serves = () => true };
    }

    private double Seconds => _time.GetElapsedTime(_begun).TotalSeconds;

    public void Dispose() => _results.Dispose();

    [Theory]
    [InlineData(1, 200)]
    [InlineData(8, 40)]
    [InlineData(50, 10)]
    public void The_default_rate_is_lowered_until_the_store_keeps_up(int millisPerRequest, double rate)
    {
        _store.Millis = _ => Enqueue(millisPerRequest);

        var run = Run();

        Assert.Equal((VerdictKind.Valid, rate), (run.Summary.Verdict, run.Run.Manifest.OfferedRate));
        Assert.Equal(rate < 200, run.Summary.Notes.Any(note => note.Contains("rate is lowered", StringComparison.Ordinal)));
        var offered = run.Summary.Operations.Where(row => row.Phase == PhaseNames.Measured).Sum(row => row.Offered);
        Assert.InRange(offered * 1e9 / run.Summary.MeasuredNs, 0.9 * rate, 1.1 * rate);
    }

    [Theory]
    [InlineData(0.3, 1.0, 200)]
    [InlineData(0.3, 1.7, 10)]
    [InlineData(0.01, 1.99, 200)]
    public void A_saturated_machine_lowers_the_rate_unless_the_run_has_no_part_in_that(
        double ownCpus, double otherCpus, double rate)
    {
        var used = ownCpus + otherCpus;
        _host.Cpu = () => new CpuReading(
            ownCpus * Seconds, Proxy: null, Run: null,
            new MachineCpu(Cpus, used * Seconds, 0, (Cpus - used) * Seconds, 0));

        Assert.Equal(rate, Run().Run.Manifest.OfferedRate);
    }

    [Fact]
    public void A_rate_that_the_user_has_chosen_stays()
    {
        _host.Cpu = () => new CpuReading(Seconds, null, Seconds, new MachineCpu(Cpus, Cpus * Seconds, 0, 0, 0));

        Assert.Equal(200, Run("200").Run.Manifest.OfferedRate);
    }

    /// <summary>Serves one request at a time, and returns the milliseconds until this one is done.</summary>
    private int Enqueue(int millis)
    {
        _busyUntil = Math.Min(Math.Max(_busyUntil, Seconds) + (millis / 1e3), Seconds + 0.9);
        return (int)Math.Ceiling((_busyUntil - Seconds) * 1e3);
    }

    /// <summary>The second node takes over a second after the first has gone down.</summary>
    private int Leader()
    {
        _lostAt ??= _host.IsServing(0) ? null : Seconds;
        return Seconds - _lostAt >= 1 ? 1 : 0;
    }

    private FinishedRun Run(string? rate = null)
    {
        var spec = RunSpec.Empty.With(Flags.Arrival, "constant").With(Flags.Strategy, _store).With(Flags.Failovers, 1);
        spec = spec.WithOption("--nodes", "3").WithOption("--warmup", "1s");
        spec = rate is null ? spec : spec.WithOption("--rate", rate);
        var context = new RunContext(_results.FullPath, _results.FullPath, Seed: 7) { Time = _time };
        var request = RunResolver.Resolve(spec, context).WithoutReport();
        var view = PlainView.Quiet(TextWriter.Null);
        var run = _time.Run(() => RunExecutor.MakeAsync(request, view, _ => _host, CancellationToken.None));
        TestContext.Current.TestOutputHelper?.WriteLine(run.Text);
        return run;
    }
}
