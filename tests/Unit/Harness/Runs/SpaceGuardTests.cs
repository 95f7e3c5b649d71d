using CsCheck;
using Testbed.Clients;
using Testbed.Clients.Resp;
using Testbed.Harness;
using Testbed.Harness.Attached.Survey;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

public sealed class SpaceGuardTests
{
    private const long Mebibyte = 1 << 20;
    private const long Second = 1_000_000_000;

    private static readonly WorkloadSpec HalfUpdates = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, []).Spec!;
    private static readonly SpaceCost Revisions = new(1000, 1000);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, 24)]
    [InlineData(10, 20)]
    [InlineData(25, 25)]
    [InlineData(35, 65)]
    [InlineData(50, 50)]
    public void Inserts_stop_while_there_is_room_for_one_more_interval(long growth, long left)
    {
        var free = 100 - growth;
        while (!SpaceGuard.IsNearlyFull(reserve: 25, free, growth))
        {
            free -= growth;
        }

        Assert.Equal(left, free);
    }

    [Theory]
    [InlineData(-1, true, 1)]
    [InlineData(1, true, 1)]
    [InlineData(10, true, 5)]
    [InlineData(200, true, 100)]
    [InlineData(100_000, true, 100)]
    [InlineData(100_000, false, 5000)]
    public void A_server_with_little_free_space_is_read_more_often(long mebibytes, bool evicts, long millis) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(millis), SpaceGuard.IntervalFor(mebibytes << 20, evicts, isOpenEnded: true));

    [Fact]
    public void Records_updates_and_all_values_in_flight_leave_a_quarter_of_the_free_space()
    {
        var admitted = 0;
        var cases = Gen.Select(
            Gen.Long[0, 100], Gen.Long[0, 50_000], Gen.Int[1, 3000], Gen.Long[1, 60], Gen.Long[1, Mebibyte]);
        cases.Sample(
            (used, records, rate, seconds, inFlight) =>
            {
                var space = Space(used, Revisions with { InFlight = inFlight });
                SpaceGrant? grant = null;
                var error = Record.Exception(() => grant = Survey(space).Admit(Plan(records, rate, seconds)));
                if (error is null)
                {
                    Interlocked.Increment(ref admitted);
                    var taken = (1000 * (records + (rate * seconds / 2.0))) + (grant!.MaxInFlight!.Value * inFlight);
                    Assert.InRange(taken, 0, (0.75 * space.FreeBytes!.Value) + 1);
                }
                else
                {
                    Assert.Contains("(quota)", Assert.IsType<UsageException>(error).Message, StringComparison.Ordinal);
                }
            }, iter: 500);

        Assert.NotEqual(0, admitted);
    }

    [Fact]
    public void A_long_run_is_admitted_with_a_warning_because_the_store_may_compact()
    {
        var survey = Survey(Space(used: 0, Revisions));

        Assert.Empty(survey.Admit(Plan(records: 0, rate: 200, seconds: 300)).Warnings);
        Assert.Single(survey.Admit(Plan(records: 0, rate: 200, seconds: 3600)).Warnings);
    }

    [Fact]
    public void There_must_be_space_for_every_retry_to_take_effect()
    {
        var survey = Survey(Space(used: 0, Revisions));
        var plan = Plan(records: 0, rate: 200, seconds: 300);

        Assert.Equal(4 * plan.UpdatesIn(plan.Nanos), (plan with { Retries = 3 }).UpdatesIn(plan.Nanos));
        var refusal = Assert.Throws<UsageException>(() => survey.Admit(plan with { Retries = 3 }));
        Assert.Contains("--retries", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Run_after_run_leaves_a_tenth_of_a_quota_but_reads_go_on()
    {
        var survey = Survey(Space(used: 90, Revisions));

        Assert.Throws<UsageException>(() => survey.Admit(new WritePlan(HalfUpdates, Records: 1)));
        Assert.Empty(survey.Admit(new WritePlan(HalfUpdates, Records: 0)).Warnings);
    }

    [Fact]
    public void Records_are_written_and_removed_only_if_their_tombstones_fit()
    {
        var survey = Survey(Space(used: 0, Revisions with { Delete = 1000 }));

        Assert.Empty(survey.Admit(new WritePlan(HalfUpdates, Records: 35_000)).Warnings);
        Assert.Throws<UsageException>(() => survey.Admit(new WritePlan(HalfUpdates, Records: 45_000)));
        survey.AdmitDeletes(records: 100_000, keyBytes: 30);
        Assert.Throws<UsageException>(() => survey.AdmitDeletes(records: 110_000, keyBytes: 30));
    }

    [Fact]
    public async Task An_alarm_that_follows_the_stop_is_what_the_run_reports()
    {
        var full = Space(used: 99, Revisions);
        var why = await WatchAsync(Space(used: 0, Revisions), full, full with { Alarm = "is read-only" });

        Assert.Equal("server is read-only", why);
    }

    [Fact]
    public async Task Evictions_stop_a_run_that_adds_nothing_to_the_store()
    {
        var before = Space(used: 0, new SpaceCost(1000)) with { Evicted = 5 };

        Assert.Contains("evicted 2 keys", await WatchAsync(before, before with { Evicted = 7 }), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a:0 b:50 b:50 b:52")]
    [InlineData("a:50 b:0 b:2")]
    [InlineData("a:0 b:50 a:0 b:52")]
    public async Task Evictions_are_counted_within_one_server_process(string readings)
    {
        var spaces = readings.Split(' ').Select(each => RespSpace.Of(
            $"run_id:{each[0]}\nevicted_keys{each[1..]}\nused_memory:1\nmaxmemory:100000000", "0"));

        Assert.Contains("evicted 2 keys", await WatchAsync([.. spaces]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_without_queries_leaves_the_space_unknown()
    {
        using var guard = await SpaceGuard.OpenAsync(["server"], open: null, allowsEvictions: false, TimeProvider.System, Cancel);

        Assert.NotNull(guard.Survey.Warning);
    }

    private static StoreSpace Space(long used, SpaceCost cost) => new(_ => cost)
    {
        Limit = new SpaceLimit("quota", 100 * Mebibyte, WhenFull.StaysReadOnly), UsedBytes = used * Mebibyte,
    };

    private static SpaceSurvey Survey(StoreSpace space) => new([new ServerSpace("server", space)]);

    private static WritePlan Plan(long records, double rate, long seconds) =>
        new(HalfUpdates, records) { Shape = LoadShape.Of(rate), Nanos = seconds * Second };

    /// <summary>Watches work that lasts until it is stopped, on a server that reports the readings in order.</summary>
    private static async Task<string?> WatchAsync(params StoreSpace[] readings)
    {
        using var guard = await SpaceGuard.OpenAsync(["server"], _ => new Readings(readings), allowsEvictions: false, TimeProvider.System, Cancel);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var work = Task.Delay(TimeSpan.FromMinutes(1), stop.Token);
        return await guard.WatchAsync(Plan(records: 0, rate: 10, seconds: 60), work, stop);
    }

    private sealed class Readings(StoreSpace[] readings) : INodeQueries
    {
        private int _next;

        public Task<StoreSpace> SpaceAsync(CancellationToken cancel) =>
            Task.FromResult(readings[Math.Min(_next++, readings.Length - 1)]);

        public Task<string> QueryAsync(string query, CancellationToken cancel) => throw new NotSupportedException();

        public Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel) =>
            throw new NotSupportedException();

        public Task<TimeSpan> RoundTripAsync(CancellationToken cancel) => throw new NotSupportedException();

        public StoreFault FaultOf(Exception exception) => StoreFault.Broken;

        public void Dispose()
        {
        }
    }
}
