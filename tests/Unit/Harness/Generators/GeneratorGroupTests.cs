using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Testbed.Client;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Generators;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Results;
using Testbed.Tests.Unit.Load;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Generators;

public sealed class GeneratorGroupTests
{
    private const int Generators = 3;
    private const long Nanos = 400_000_000;
    private const long Off = 50_000_000;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Slow]
    [Theory]
    [InlineData("a", false)]
    [InlineData("d", false)]
    [InlineData("f", false)]
    [InlineData("a", true)]
    public async Task Several_generators_do_what_one_would_and_a_clock_that_is_50_ms_ahead_does_no_harm(
        string name, bool isSetLater)
    {
        var spec = WorkloadSpec.Parse(WorkloadFile.Shipped(name)!, ["recordcount=200", "valuesize=64"]).Spec!;
        var clock = new RunClock(TimeProvider.System);
        var load = new LoadOptions
        {
            Shape = LoadShape.Of(2_000), Seed = 7, LoadConcurrency = 8,
        };
        using var root = new Unit.Results.ScratchDirectory();
        var directory = RunDirectory.Create(root.FullPath, DateTimeOffset.UtcNow, "raft", spec.Name, "healthy");
        using var recorder = new RunRecorder(directory, DateTimeOffset.UtcNow, () => clock.NowNanos);
        using var history = new HistoryWriter(directory.HistoryPath);
        recorder.SetPhase(PhaseNames.Load, 0);
        recorder.Start();
        var store = new MemoryClient();
        var places = new InThisProcess(store);
        await using var group = new GeneratorGroup(
            Generators, places, () => clock.NowNanos, TimeProvider.System, recorder.CreateWorker(), history);
        var own = new LoadGenerator(
            store, new YcsbWorkload(spec), load,
            group.Over(new RecorderSink(recorder.CreateWorker(), history)), clock);
        group.Written = own.MarkWritten;

        await group.StartAsync(Job(spec, load), Cancel);
        await own.LoadRecordsAsync(Cancel);
        places.SecondClock.AheadNanos = isSetLater ? 0 : Off;
        var start = Assert.NotNull(await group.AgreeAsync(Cancel));
        places.SecondClock.AheadNanos = Off;
        recorder.SetPhase(PhaseNames.Steady, start);
        var report = await group.RunAsync(start, Nanos, start, Cancel);
        recorder.SetPhase(PhaseNames.Drain, clock.NowNanos);
        var final = await own.ReadAllAsync(1, Cancel);
        history.Complete();
        var metrics = recorder.Finish(clock.NowNanos);

        var arrivals = ArrivalSchedule.Poisson(2_000, 7);
        var offered = 0;
        while (arrivals.NextNanos() < Nanos)
        {
            offered++;
        }

        Assert.Empty(group.Problems);
        Assert.Equal(offered, report.Offered);
        Assert.Equal(offered, metrics.Offered);
        Assert.Equal(0, final.Unfinished + metrics.Corrupt);
        var check = ClockUncertainty.Settle(
            HistoryCheck.Run(HistoryReader.Read(directory.HistoryPath), cancel: Cancel), group.ClockErrorNanos,
            Generators, HistoryReader.Read(directory.HistoryPath), new YcsbWorkload(spec));
        Assert.True(
            check.Verdict == VerdictKind.Valid
                || (isSetLater && check is { Verdict: VerdictKind.Unknown, Missing: not null }),
            check.Result.Violations.FirstOrDefault()?.Explanation);

        // Half of it may hide in what was not known of the clock before.
        Assert.True(group.ClockErrorNanos > (isSetLater ? Off / 2 : 0), group.Note);
    }

    [Fact]
    public async Task Whoever_ends_a_run_does_not_wait_for_a_generator_that_has_fallen_silent()
    {
        var spec = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!;
        var clock = new RunClock(TimeProvider.System);
        using var root = new Unit.Results.ScratchDirectory();
        var directory = RunDirectory.Create(root.FullPath, DateTimeOffset.UtcNow, "raft", spec.Name, "healthy");
        using var recorder = new RunRecorder(directory, DateTimeOffset.UtcNow, () => clock.NowNanos);
        using var history = new HistoryWriter(directory.HistoryPath);
        await using var group = new GeneratorGroup(
            1, new Silent(), () => clock.NowNanos, TimeProvider.System, recorder.CreateWorker(), history)
        {
            Grace = TimeSpan.Zero,
        };
        await group.StartAsync(Job(spec, new LoadOptions { Seed = 7, TimeoutMicros = 1 }), Cancel);
        var start = Assert.NotNull(await group.AgreeAsync(Cancel));
        using var end = new CancellationTokenSource();

        var load = group.RunAsync(start, durationNanos: 3_600_000_000_000, start, end.Token);
        await end.CancelAsync();

        Assert.Equal(0, (await load).Offered);
        Wording.Hold(Assert.Single(group.Problems));
    }

    [Fact]
    public async Task A_generator_that_is_lost_before_the_load_begins_ends_the_run_there()
    {
        var spec = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!;
        await using var group =
            new GeneratorGroup(1, new Silent { Leaves = true }, () => 0, TimeProvider.System, null!, null!);
        await group.StartAsync(Job(spec, new LoadOptions { Seed = 7 }), Cancel);

        Assert.Null(await group.AgreeAsync(Cancel));
        Wording.Hold(Assert.Single(group.Problems));
    }

    [Fact]
    public async Task A_generator_that_falls_silent_over_its_job_does_not_keep_the_run_waiting()
    {
        var job = Job(WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!, new LoadOptions { Seed = 7 });
        await using var silent = new Silent { TakesNoJob = true };
        var place = await silent.StartAsync(0, "", Cancel);
        await using var link =
            await GeneratorLink.ConnectAsync(place, null, () => 0, TimeProvider.System, _ => { }, Cancel);

        var refusal = await Assert.ThrowsAsync<ClusterStartException>(
            () => link.PrepareAsync(job, Cancel, timeout: TimeSpan.Zero));

        Wording.Hold(refusal.Message);
    }

    [Fact]
    public async Task Neither_a_silent_stranger_nor_one_with_a_job_of_his_own_keeps_the_harness_out()
    {
        var job = Job(WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!, new LoadOptions { Seed = 7 });
        var listening = new TaskCompletionSource<string>();
        var time = new FakeTimeProvider();
        var serving = GeneratorHost.ServeAsync(
            new IPEndPoint(IPAddress.Loopback, 0), null, new GeneratorClock(TimeProvider.System),
            told =>
            {
                told.RequireKey("ours");
                return new MemoryClient();
            },
            listening.SetResult, Cancel, time);
        var place = new GeneratorPlace(await listening.Task);
        using var silent = new TcpClient();
        await silent.ConnectAsync(IPEndPoint.Parse(place.Address), Cancel);

        // The response shows that the generator has begun to wait for this connection's job.
        await using var idle = new GeneratorStream(silent.GetStream());
        await idle.SendAsync(MessageKind.Clock, new byte[sizeof(long)], Cancel);
        Assert.NotNull(await idle.ReadAsync(Cancel));
        time.Advance(TimeSpan.FromSeconds(5));

        await using (var stranger =
            await GeneratorLink.ConnectAsync(place, null, () => 0, TimeProvider.System, _ => { }, Cancel))
        {
            var refusal = await Assert.ThrowsAsync<ClusterStartException>(
                () => stranger.PrepareAsync(job, Cancel));
            Wording.Hold(refusal.Message);
        }

        await using (var harness =
            await GeneratorLink.ConnectAsync(place, null, () => 0, TimeProvider.System, _ => { }, Cancel))
        {
            await harness.PrepareAsync(job with { Key = "ours" }, Cancel);
        }

        await serving;
    }

    internal static GeneratorJob Job(WorkloadSpec spec, LoadOptions load) => new()
    {
        SystemName = "memory",
        Settings = new Dictionary<string, string>(),
        Client = new KvClientOptions { Strategy = "memory", Nodes = ["127.0.0.1:1"], Seed = 7 },
        Further = new Dictionary<string, IReadOnlyList<string>>(),
        Workload = spec,
        Load = load,
    };

    /// <summary>Generators that share a store in memory; the second has a clock of its own.</summary>
    private sealed class InThisProcess(IKvClient store) : IGeneratorPlaces
    {
        private readonly CancellationTokenSource _end = new();
        private readonly List<Task> _running = [];

        public GeneratorClock SecondClock { get; } = new(TimeProvider.System);

        public async Task<GeneratorPlace> StartAsync(int generator, string key, CancellationToken cancel)
        {
            var listening = new TaskCompletionSource<string>();
            var clock = generator == 1 ? SecondClock : new GeneratorClock(TimeProvider.System);
            _running.Add(GeneratorHost.ServeAsync(
                new IPEndPoint(IPAddress.Loopback, 0), null, clock, _ => store, listening.SetResult,
                _end.Token));
            return new GeneratorPlace(await listening.Task);
        }

        public async ValueTask DisposeAsync()
        {
            await _end.CancelAsync();
            await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _end.Dispose();
        }
    }

    /// <summary>A generator that takes its job and its orders, and never says how it went.</summary>
    private sealed class Silent : IGeneratorPlaces
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private Task _answering = Task.CompletedTask;

        /// <summary>It goes as soon as it is asked for its clock a second time.</summary>
        public bool Leaves { get; init; }

        /// <summary>It says nothing once it has its job.</summary>
        public bool TakesNoJob { get; init; }

        public Task<GeneratorPlace> StartAsync(int generator, string key, CancellationToken cancel)
        {
            _listener.Start();
            _answering = AnswerAsync();
            return Task.FromResult(new GeneratorPlace(_listener.LocalEndpoint.ToString()!)
            {
                Ended = () => "its machine is gone",
            });
        }

        public async ValueTask DisposeAsync()
        {
            _listener.Dispose();
            await _answering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        private async Task AnswerAsync()
        {
            using var socket = await _listener.AcceptSocketAsync(Cancel);
            await using var stream = new GeneratorStream(new NetworkStream(socket));
            var asked = 0;
            while (await stream.ReadAsync(Cancel) is { } message)
            {
                if (message.Kind == MessageKind.Clock)
                {
                    if (++asked > 1 && Leaves)
                    {
                        return;
                    }

                    var answer = new byte[GeneratorSession.ClockBytes];
                    message.Content.CopyTo(answer, answer.Length - message.Content.Length);
                    await stream.SendAsync(MessageKind.Clock, answer, Cancel);
                }
                else if (message.Kind == MessageKind.Job && !TakesNoJob)
                {
                    await stream.SendAsync(MessageKind.Ready, default, Cancel);
                }
            }
        }
    }
}
