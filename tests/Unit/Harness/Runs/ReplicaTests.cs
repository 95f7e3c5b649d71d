using System.Globalization;
using System.Text;
using Testbed.Clients;
using Testbed.Harness.Load.Replicas;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Steps;
using Testbed.Harness.Stores.External;
using Testbed.Results;
using Testbed.Tests.Unit.Support;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Three nodes and 600 keys, compared in virtual time.</summary>
public sealed class ReplicaTests
{
    private const long Second = 1_000_000_000;
    private const int Keys = 600;

    private static readonly Holding Absent = new(HoldingKind.Absent);
    private static readonly Holding Old = new(HoldingKind.Value, RecordValue.Identity(1, 1));
    private static readonly Holding New = new(HoldingKind.Value, RecordValue.Identity(1, 2));

    private int _reads;
    private TimeSpan _elapsed;

    [Theory]
    [InlineData("""{ "kind": "exec", "program": "mine" }""", "linearizable", false, true)]
    [InlineData("""{ "kind": "exec", "program": "mine" }""", "linearizable", true, false)]
    [InlineData("""{ "kind": "exec", "program": "mine" }""", "converges", false, false)]
    [InlineData("\"resp\"", "linearizable", false, false)]
    public void Only_a_client_program_that_expects_no_second_instance_waits_for_the_final_read(
        string client, string promise, bool isPinned, bool waits)
    {
        var store = ExternalSystems.Restore(Path.GetFullPath("/nowhere/mine.json"), $$"""
            { "promises": "{{promise}}", "start": { "program": "mine" }, "client": {{client}} }
            """);

        Assert.Equal(waits, ReplicaCheck.MayChangeData(new TestRun { Described = store }, isPinned));
    }

    [Theory]
    [InlineData("ab", "n0 n1")]
    [InlineData("aab", "n0 n2")]
    [InlineData("a?b", "n0 n1 n2")]
    [InlineData("--", "n0 n1")]
    [InlineData("aa", "the addresses lead to the same server")]
    [InlineData("a?", "a server did not identify itself")]
    [InlineData("aa-", "a server did not identify itself")]
    [InlineData("!!", "a server did not identify itself")]
    [InlineData("??", "a server did not identify itself")]
    public void Replicas_are_equal_only_if_two_servers_were_compared(string servers, string expected)
    {
        var equal = new ReplicaComparison(ReplicaState.Equal) { Nodes = [.. servers.Select((_, node) => $"n{node}")] };
        var processes = servers.Select(Fact<string> (server) => server switch
        {
            '?' => new Unknown(Gap.Unreachable, "no response"),
            '!' => new Unknown(Gap.LoginRefused, "too many connections"),
            '-' => Unknown.NotReported,
            _ => $"{server}",
        });

        var result = ReplicaCheck.OfDistinctServers(equal, [.. processes]);

        var found = result.State == ReplicaState.Equal ? string.Join(' ', result.Nodes) : result.WhyNot!.Split(',')[0];
        Assert.Equal(expected, found);
    }

    [Fact]
    public void Equal_replicas_are_read_once_and_not_waited_for()
    {
        var result = Compare((_, key, _) => key % 5 == 0 ? Absent : New);

        Assert.Equal((ReplicaState.Equal, Keys, 0, 3 * Keys), (result.State, result.Keys, result.WaitedNs, _reads));
    }

    [Fact]
    public void A_replica_that_is_wrong_for_good_is_named_with_its_keys_and_an_example()
    {
        var result = Compare((node, key, _) =>
            node != 2 || key % 100 != 7 ? New : key == 507 ? new Holding(HoldingKind.Corrupt) : Old);

        Assert.Equal(ReplicaState.Differ, result.State);
        Assert.Equal([new ReplicaDifference("n2", 6, "user7", "1.1", "1.2") { CorruptKeys = 1 }], result.Differences);
        Assert.InRange(result.WaitedNs, 5 * Second, 6 * Second);
    }

    [Theory]
    [InlineData(0, true, "1.1")]
    [InlineData(1, false, "1.6")]
    public void A_replica_that_lags_is_told_from_one_that_stands_still_and_each_names_its_last_write(
        int writesPerSecond, bool stoodStill, string last)
    {
        var result = Compare((node, _, now) => new Holding(
            HoldingKind.Value, Old.Identity + (node == 1 ? (ulong)(now * writesPerSecond) : 99)));

        Assert.Equal((ReplicaState.Differ, stoodStill), (result.State, result.StoodStill));
        Assert.Equal(["1.100", last, "1.100"], result.LastWrites!.Values);
    }

    [Fact]
    public void An_empty_replica_is_no_shard() =>
        Assert.Equal(
            [new ReplicaDifference("n0", Keys, "user0", "absent", "1.2")],
            Compare((node, _, _) => node == 0 ? Absent : New).Differences);

    [Theory]
    [InlineData(1000, ReplicaState.Equal, 0.6)]
    [InlineData(50, ReplicaState.Equal, 12)]
    [InlineData(1, ReplicaState.Unsettled, 15)]
    public void A_replica_is_waited_for_while_it_catches_up(int keysPerSecond, ReplicaState state, double seconds)
    {
        var result = Compare((node, key, now) => node == 1 && key >= now * keysPerSecond ? Old : New);

        Assert.Equal(state, result.State);
        Assert.Equal(seconds, result.WaitedNs / 1e9, 0.2);
    }

    [Theory]
    [InlineData(HoldingKind.Absent)]
    [InlineData(HoldingKind.Elsewhere)]
    internal void Shards_are_compared_among_those_that_hold_a_key(HoldingKind notHere)
    {
        Holding Of(int node, long key, Holding held) => key % 3 == node ? new Holding(notHere) : held;

        Assert.Equal(ReplicaState.Equal, Compare((node, key, _) => Of(node, key, New)).State);
        Assert.Equal(
            [new ReplicaDifference("n1", 1, "user3", "1.1", "1.2")],
            Compare((node, key, _) => Of(node, key, (node, key) == (1, 3) ? Old : New)).Differences);
        Assert.Equal(
            ReplicaState.NotCompared, Compare((node, key, _) => key % 3 == node ? New : new Holding(notHere)).State);
    }

    [Fact]
    public void A_shard_that_holds_no_key_is_no_replica_but_an_empty_member_of_the_owning_shard_differs()
    {
        string[] shards = ["a", "a", "b"];

        Assert.Equal(ReplicaState.Equal, Compare((node, _, _) => node < 2 ? New : Absent, shards: shards).State);
        Assert.Equal(ReplicaState.NotCompared, Compare((node, _, _) => node == 2 ? New : Absent, shards: shards).State);
        Assert.Equal(
            [new ReplicaDifference("n1", Keys, "user0", "absent", "1.2")],
            Compare((node, _, _) => node == 0 ? New : Absent, shards: shards).Differences);
    }

    [Theory]
    [InlineData(599)]
    [InlineData(300)]
    [InlineData(1)]
    public void A_node_is_compared_on_the_keys_that_it_answers(int answered)
    {
        Holding? OfN1(long key) => key < answered ? Old : null;

        var result = Compare((node, key, _) => node == 1 ? OfN1(key) : New);

        Assert.Equal(ReplicaState.Differ, result.State);
        Assert.Equal(answered, Assert.Single(result.Differences).Keys);
        Assert.Equal([new ReplicaGap("n1", ReplicaGapKind.Silent, Keys - answered)], result.Gaps);
    }

    [Fact]
    public void A_silent_node_leaves_the_comparison_incomplete()
    {
        var result = Compare((node, _, _) => node == 1 ? null : New);

        Assert.False(result.IsComplete);
        Assert.Equal(["n1"], result.Unasked);
        Assert.Equal(ReplicaState.NotCompared, Compare((node, _, _) => node == 0 ? New : null).State);
    }

    [Fact]
    public void Answers_that_may_be_forwarded_can_differ_but_are_never_called_equal()
    {
        Assert.Equal(ReplicaState.NotCompared, Compare((_, _, _) => New, mayBeForwarded: true).State);
        Assert.Equal(ReplicaState.Differ, Compare((node, _, _) => node == 2 ? Old : New, mayBeForwarded: true).State);
    }

    [Fact]
    public void Nodes_that_show_nothing_are_not_called_equal() =>
        Assert.Equal(ReplicaState.NotCompared, Compare((_, _, _) => Absent).State);

    [Theory]
    [InlineData(50, 0, 31)]
    [InlineData(0, 1000, 8)]
    public void Batches_are_small_for_a_busy_store_and_large_for_a_distant_one(
        int millisPerKey, int roundTripMillis, int maxSeconds)
    {
        var result = Compare(
            (_, _, _) => New, takes: keys => TimeSpan.FromMilliseconds(roundTripMillis + (keys * millisPerKey)));

        Assert.Equal((ReplicaState.Equal, true, 3 * Keys), (result.State, result.IsComplete, _reads));
        Assert.InRange(_elapsed.TotalSeconds, 0, maxSeconds);
    }

    /// <param name="takes">The time for a batch of this many keys. One that takes over 5 s gets no answer.</param>
    /// <param name="holds">By node, key and second; null: no answer.</param>
    private ReplicaComparison Compare(
        Func<int, long, double, Holding?> holds, bool mayBeForwarded = false, string[]? shards = null,
        Func<int, TimeSpan>? takes = null)
    {
        var time = new VirtualClock();
        var clock = new RunClock(time);
        var spec = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, ["insertorder=ordered"]).Spec!;
        var comparer = new ReplicaComparer(async (node, keys, _, cancel) =>
        {
            _reads += keys.Length;
            var took = takes?.Invoke(keys.Length) ?? TimeSpan.Zero;
            await Task.Delay(took, time, cancel);
            if (took > TimeSpan.FromSeconds(5))
            {
                return new ReplicaAnswers(Array.ConvertAll(keys, _ => Holding.Unanswered));
            }

            var said = Array.ConvertAll(keys, key => holds(
                node, long.Parse(Encoding.ASCII.GetString(key)[4..], CultureInfo.InvariantCulture),
                clock.NowNanos / 1e9) ?? Holding.Unanswered);
            return new ReplicaAnswers(said, mayBeForwarded);
        }, spec, clock) { Shards = shards };
        var result = time.Run(() => comparer.CompareAsync(
            [null, null, null], Enumerable.Range(0, Keys).Select(key => (long)key),
            5 * Second, CancellationToken.None));
        _elapsed = time.Elapsed;
        TestContext.Current.TestOutputHelper?.WriteLine(result.Describe());
        return result;
    }
}
