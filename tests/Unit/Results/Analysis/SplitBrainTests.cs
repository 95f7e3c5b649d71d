using CsCheck;
using Testbed.Checker;
using Testbed.Operations;
using Testbed.Results;
using static Testbed.Tests.Unit.Results.RoleSketch;

namespace Testbed.Tests.Unit.Results;

/// <summary>See <see cref="RoleSketch"/> for the notation.</summary>
public sealed class SplitBrainTests
{
    private const string Split = "Pr dP PP PP PP PP rP";
    private const long Milli = 1_000_000;

    [Theory]
    [InlineData(Split, "3")]
    [InlineData("Pr PP PP -P PP PP rP", "2")]
    [InlineData("Pr PP PP rP PP PP PP", "1 2")]
    [InlineData("2r 20 01 01 r2", "2")]
    [InlineData("Pr zP zP zP PP rP", "")]
    [InlineData("Pr -P -P -P PP rP", "")]
    [InlineData("Pr P- -P P- -P", "")]
    [InlineData("PPP dPP sPP PPP PPP", "")]
    [InlineData("PPrr dPPr PPPr PPPr", "")]
    [InlineData("P- P- PP PP PP", "")]
    public void Two_nodes_are_both_primary_only_while_both_keep_saying_so(string sketch, string seconds)
    {
        var splits = SplitBrains.Find(Timeline(sketch), Unfenced, []);

        Assert.Equal(seconds, string.Join(' ', splits.Select(split => split.LengthNs / Second)));
        Assert.DoesNotContain(splits, split => split.BothAcceptedWrites);
    }

    /// <param name="fates">A letter for each write while both were primary: kept, lost, or never read.</param>
    [Theory]
    [InlineData("kkkk", false, null)]
    [InlineData("kkll", false, null)]
    [InlineData("llll", false, null)]
    [InlineData("??kk", false, null)]
    [InlineData("llkk", false, true)]
    [InlineData("kkkk", true, false)]
    [InlineData("llll", true, false)]
    [InlineData("klkl", true, true)]
    public void Both_accepted_writes_only_if_a_lost_write_precedes_a_kept_one(
        string fates, bool commitsAlone, bool? bothAccepted)
    {
        var splits = SplitBrains.Find(Timeline(Split), Unfenced with { CommitsAlone = commitsAlone }, [Writes(fates)]);

        Assert.Equal(bothAccepted, splits.SingleOrDefault()?.BothAcceptedWrites);
    }

    [Theory]
    [InlineData(Split, "n0", 2, 6)]
    [InlineData(Split, "n0", 4, 6)]
    [InlineData(Split, "n0", 0, 0)]
    [InlineData(Split, "n0", 6, 6)]
    [InlineData(Split, "n0", null, null)]
    [InlineData("Prr dPr PPr PPr PPr rPr", "n2", 3, 3)]
    [InlineData("Pr dP PP PP PP Pr", "n0", 2, 5)]
    [InlineData("Pr dP PP PP PP PP", "n0", 2, null)]
    public void A_second_primary_has_not_caught_up_until_one_of_the_two_yields(
        string sketch, string node, int? readyAt, int? caughtUpAt)
    {
        var roles = Timeline(sketch);
        var splits = SplitBrains.Find(roles, Unfenced, []);

        Assert.Equal(caughtUpAt * Second, SplitBrains.CaughtUpAt(node, readyAt * Second, splits, roles));
    }

    /// <param name="lost">The seconds in which lost writes were acknowledged.</param>
    /// <param name="cutAt">The second at which n0 was cut off, or null.</param>
    [Theory]
    [InlineData("Pr Pr PP PP PP PP rP", "2", null, "n0 1 3")]
    [InlineData("Pr Pr PP PP PP PP rP", "", null, "n0  3")]
    [InlineData("Pr Pr Pr Pr PP PP PP PP rP", "123", 1, "n0 3 6")]
    [InlineData("Pr Pr Pr Pr PP PP PP PP rP", "", 1, "n0  6")]
    [InlineData("Pr Pr Pr Pr PP PP PP PP rP", "123", null, "n0 3 6")]
    [InlineData("Pr Pr Pr Pr PP PP PP PP rP", "0456", null, "n0 3 3")]
    [InlineData("Pr dP PP PP PP PP rP", "02", null, "n0 1 3")]
    [InlineData("Pr Pr PP PP PP PP Pr", "2", 0, "n1 1 3")]
    [InlineData("Pr Pr PP PP PP PP", "2", null, "  ")]
    public void A_deposed_primary_has_the_time_of_its_dropped_writes_and_the_window_of_a_kept_connection(
        string sketch, string lost, int? cutAt, string expected)
    {
        var roles = Timeline(sketch);
        FaultRow[] cuts = [new(1, "partition", "n0", 0, cutAt * Second, null, null, null, "", "")];
        var anomalies =
            from second in lost
            from tenth in Enumerable.Range(0, 10)
            select new AnomalyRow(((second - '0') * Second) + (tenth * 100 * Milli), "", 0, 0, LostWrites: 1);

        var split = SplitBrains.WithHarm(SplitBrains.Find(roles, Unfenced, [])[0], roles, Unfenced, cuts, anomalies);

        Assert.Equal(expected, FormattableString.Invariant($"{split.Deposed} {split.AcknowledgedNs / 1e9} {split.ExposedNs / 1e9}"));
    }

    [Fact]
    public void Shards_and_stores_with_several_writable_nodes_have_no_split_brain() =>
        Assert.Empty(SplitBrains.Find(Timeline(Split), Unfenced with { HasOnePrimary = false }, [Writes("lklk")]));

    [Fact]
    public void Reads_that_either_primary_may_have_answered_prove_nothing() =>
        Assert.False(SplitBrains.Find(Timeline(Split), Unfenced, [Writes("lklk", readAt: 4)])[0].BothAcceptedWrites);

    [Theory]
    [InlineData(HistoryKind.Write, Outcome.Ok, 6)]
    [InlineData(HistoryKind.Delete, Outcome.Ok, 6)]
    [InlineData(HistoryKind.Write, Outcome.Unknown, 0)]
    public void A_write_that_another_may_have_replaced_is_not_lost(HistoryKind kind, Outcome outcome, int second)
    {
        var other = new HistoryOperation(9, kind, 0, 99, second * Second, (second * Second) + Milli, outcome);

        Assert.False(SplitBrains.Find(Timeline(Split), Unfenced, [[other, .. Writes("lk")]])[0].BothAcceptedWrites);
    }

    [Theory]
    [InlineData("", "", 0)]
    [InlineData("a", "", 0)]
    [InlineData("a", "a", 0)]
    [InlineData("a", "b", 1)]
    public void Two_addresses_are_two_primaries_only_if_their_identities_differ(string one, string other, int count)
    {
        var roles = Timeline(Split, node => node == "n0" ? one : other);

        Assert.Equal(count, SplitBrains.Find(roles, Unfenced with { SeesNodes = false }, []).Count);
    }

    [Fact]
    public void Primaries_that_follow_each_other_are_never_rivals_however_late_their_answers_arrive()
    {
        var probe = Gen.Select(Gen.Int[0, 2], Gen.Long[0, 1000], Gen.Long[0, 150], Gen.Long[0, 150], Gen.Int[0, 9]);
        Gen.Select(Gen.Long[1, 999].Array[2], probe.Array[0, 200]).Sample((handovers, probes) =>
        {
            var log = new RoleLog();
            var byArrival = probes.OrderBy(each => each.Item2 + each.Item3 + each.Item4);
            foreach (var (node, asked, there, back, luck) in byArrival)
            {
                var isPrimary = node == handovers.Count(at => at <= asked + there);
                var role = isPrimary ? NodeRole.Primary : NodeRole.Replica;
                var answered = asked + there + back;
                log.Add(new RoleSpan($"n{node}", luck == 0 ? NodeRole.Unknown : role, answered, answered), asked);
            }

            Assert.Empty(log.Timeline.Rivalries());
        }, iter: 500, threads: 1);
    }

    [Fact]
    public void A_store_with_one_log_is_never_accused_whatever_its_nodes_claim()
    {
        var word = Gen.String[Gen.Char["PPPrsdz-"], 3, 3];
        Gen.Select(word.Array[1, 8], Gen.Int[0, 20], Gen.Int[0, 20]).Sample((words, kept, lost) =>
        {
            var roles = Timeline("Prr " + string.Join(' ', words));
            var history = Writes(new string('k', kept) + new string('l', lost));

            Assert.Empty(SplitBrains.Find(roles, Unfenced with { CommitsAlone = false }, [history]));
        }, iter: 500, threads: 1);
    }

    private static List<HistoryOperation> Writes(string fates, int readAt = 20)
    {
        List<HistoryOperation> history = [];
        foreach (var (key, fate) in fates.Index())
        {
            var start = (2 * Second) + ((key + 1) * 50 * Milli);
            var write = new HistoryOperation(
                key, HistoryKind.Write, key, (ulong)key + 1, start, start + Milli, Outcome.Ok);
            history.Add(write);
            history.Add(write with
            {
                Kind = HistoryKind.Read, Value = fate == 'k' ? write.Value : 0,
                InvokeNanos = readAt * Second, CompleteNanos = (readAt * Second) + Milli,
                Outcome = fate == '?' ? Outcome.Unknown : Outcome.Ok,
            });
        }

        return history;
    }
}
