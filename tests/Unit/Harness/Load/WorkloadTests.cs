using Testbed.Checker;
using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Workloads;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

/// <summary>The workloads beside YCSB's, one operation a millisecond against a store in memory.</summary>
public sealed class WorkloadTests
{
    private const long Milli = 1_000_000;

    private static readonly LoadOptions Options =
        new() { Shape = LoadShape.Of(1000), Arrival = ArrivalKind.Constant, MaxInFlight = 64, Seed = 5 };

    [Theory]
    [InlineData("valuesizedistribution=constant")]
    [InlineData("valuesizedistribution=uniform")]
    public void Most_compare_and_sets_succeed_and_some_are_refused_though_none_overlap(string lengths)
    {
        var bench = Run(new Bench("cas", Options, "recordcount=10", lengths));
        var swaps = bench.Sink.Entries.FindAll(entry => entry.Kind == HistoryKind.Cas);
        var check = Check(bench);

        Assert.InRange(swaps.Count(swap => swap.Outcome == Outcome.Ok) / (double)swaps.Count, 0.6, 0.8);
        Assert.Contains(bench.Sink.Entries, entry => entry.Kind == HistoryKind.Delete);
        Assert.Equal((VerdictKind.Valid, 0), (check.Verdict, check.Result.Counts.SearchedKeys));
        Assert.All(bench.Sink.Operations, ended => Assert.True(ended.Outcome is Outcome.Ok or Outcome.NotFound));
    }

    [Fact]
    public void Most_compare_and_sets_succeed_with_many_in_flight_on_each_key()
    {
        var bench = new Bench("cas", Options with { Shape = LoadShape.Max }, "recordcount=10");
        bench.LoadAll();
        bench.Client.Manual = true;
        bench.Begin(bench.Generator.CreateClosedPhase(Milli, new OperationBudget(5000)));
        bench.Client.EndAll();
        var swaps = bench.Sink.Entries.FindAll(entry => entry.Kind == HistoryKind.Cas);

        Assert.InRange(swaps.Count(swap => swap.Outcome == Outcome.Ok) / (double)swaps.Count, 0.6, 0.8);
    }

    [Fact]
    public void A_compare_and_set_that_never_compares_is_found_by_the_check_and_by_the_watch()
    {
        var bench = new Bench("cas", Options, "recordcount=10", "deleteproportion=0");
        bench.Client.Script = operation =>
        {
            operation.Kind = operation.Kind == RequestKind.CompareAndSet ? RequestKind.Put : operation.Kind;
            return null;
        };
        Run(bench);

        Assert.Equal(VerdictKind.Invalid, Check(bench).Verdict);
        var watch = KnownWorkloads.Of(bench.Spec).CreateWatch(allowsMisses: false);
        Assert.Contains(bench.Sink.Events, e => watch(e) is not null);
    }

    [Fact]
    public void The_workload_set_counts_exactly_the_writes_that_a_store_drops()
    {
        var (bench, puts) = (new Bench("set", Options), 0);
        bench.Client.Script = operation => operation.Kind == RequestKind.Put && ++puts % 10 == 0 ? Outcome.Ok : null;
        var counts = Check(Run(bench)).Result.Counts;

        Assert.Equal(puts, bench.Sink.Entries.Where(e => e.Kind == HistoryKind.Write).DistinctBy(e => e.Key).Count());
        Assert.Equal((puts / 10, 0, 0), (counts.LostWrites, counts.SuspectWrites, counts.UnreadWrites));
    }

    [Theory]
    [InlineData("set", "updateproportion=0.1")]
    [InlineData("cas", "scanproportion=0.1")]
    [InlineData("a", "compareandsetproportion=0.1")]
    public void An_operation_that_a_workload_does_not_have_is_refused(string name, string property) =>
        Assert.Single(WorkloadSpec.Parse(
            WorkloadFile.Shipped(name) ?? KnownWorkloads.Find(name)!.File, [property], classes: KnownWorkloads.All)
            .Errors);

    [Fact]
    public void Sessions_take_turns_stay_with_their_nodes_and_outlive_unknown_outcomes()
    {
        var (bench, puts) = (new Bench("a", Options with { Clients = 6, PinnedNodes = 3 }), 0);
        bench.Client.Script = o => o.Kind == RequestKind.Put && ++puts > 100 && puts % 9 == 0 ? Outcome.Unknown : null;
        var entries = Run(bench).Sink.Entries;
        var sessions = entries.Where(e => e.Session is not null).GroupBy(e => e.Session!.Value).ToList();

        Assert.Equal(2 * 100, entries.Count(entry => entry.Session is null));
        Assert.Equal(Enumerable.Range(0, 6), sessions.Select(session => session.Key).Order());
        Assert.All(sessions, session =>
        {
            Assert.InRange(session.Count(), 333, 334);
            Assert.All(session.Where(e => e.Outcome == Outcome.Ok), e => Assert.Equal(session.Key % 3, e.Node));
            Assert.True(session.DistinctBy(entry => entry.Process).Count() > 1);
        });
    }

    [Fact]
    public void The_history_names_no_node_if_the_addresses_are_not_those_of_the_nodes()
    {
        var entries = Run(new Bench("a", Options with { Clients = 6, PinnedNodes = 3, RecordsNodes = false })).Sink.Entries;

        Assert.Null(Assert.Single(entries.Select(entry => entry.Node).Distinct()));
    }

    [Fact]
    public void An_open_loop_opens_more_sessions_rather_than_let_one_have_two_operations()
    {
        var bench = new Bench("c", Options with { Clients = 2, PinnedNodes = 3, Part = 1, Parts = 3 });
        bench.Client.Manual = true;
        bench.Begin(bench.Generator.CreateOpenPhase(60 * Milli));
        bench.Pass(60 * Milli);
        var slots = bench.Client.Pending.Cast<LoadSlot>().ToList();

        Assert.InRange(slots.Count, 5, 60);
        Assert.Equal(slots.Count, slots.DistinctBy(slot => slot.Session).Count());
        Assert.All(slots, slot => Assert.Equal(1, slot.Session % 3));
        Assert.Equal(3, slots.DistinctBy(slot => slot.PinnedNode).Count());
    }

    [Fact]
    public void Replicas_answer_the_reads_of_the_workload_but_not_the_final_read()
    {
        var (bench, reads) = (new Bench("c", Options with { ReadsReplicas = true }), new List<bool>());
        bench.Client.Script = operation =>
        {
            reads.AddRange(operation.IsRead ? [operation.ReadsReplica] : []);
            return null;
        };
        Run(bench);

        Assert.Equal([.. Enumerable.Repeat(true, 2000), .. Enumerable.Repeat(false, 100)], reads);
    }

    private static HistoryCheck Check(Bench bench) => HistoryCheck.Run(new History(bench.Sink.Entries, false, 0));

    private static Bench Run(Bench bench)
    {
        bench.LoadAll();
        bench.Begin(bench.Generator.CreateOpenPhase(2000 * Milli));
        while (!bench.Engine.IsQuiet())
        {
            bench.Pass(Milli);
        }

        bench.Pass(Milli);
        bench.Begin(bench.Generator.CreateFinalReadPhase());
        return bench;
    }
}
