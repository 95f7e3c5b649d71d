using CsCheck;
using Testbed.Operations;
using Testbed.Results;
using static Testbed.Tests.Unit.Results.RoleSketch;

namespace Testbed.Tests.Unit.Results;

/// <summary>See <see cref="RoleSketch"/> for the notation.</summary>
public sealed class RoleTimelineTests
{
    [Theory]
    [InlineData("Prr", "n0")]
    [InlineData("Prr -rr", "n0")]
    [InlineData("Prr zrr", "n0")]
    [InlineData("Prr drr", "")]
    [InlineData("Prr rrr", "")]
    [InlineData("Prr frr", "")]
    [InlineData("Prr -Pr", "n1")]
    [InlineData("Prr PPr", "n1")]
    [InlineData("Prr dPr sPr PPr", "n1")]
    [InlineData("3rr -4r 54r", "n0")]
    [InlineData("PPrr dPrr dPPr", "n1 n2")]
    public void The_primary_is_the_newest_claimant_that_has_not_denied_it(string sketch, string primaries) =>
        Assert.Equal(primaries, string.Join(' ', Timeline(sketch).PrimariesAt(long.MaxValue).Order()));

    [Theory]
    [InlineData("Prr Prr Prr drr dPr", "n1")]
    [InlineData("Prr Prr Prr PPr", "n1")]
    [InlineData("Prr Prr Prr drr Prr", null)]
    [InlineData("Prr Prr Prr d-- d--", null)]
    [InlineData("PPr PPr PPr dPr dPr", null)]
    [InlineData("PPr PPr P-r dPr dPP", "n2")]
    [InlineData("rPr Pzr Pzr dPr", null)]
    [InlineData("r1r 2zr 2zr d1r", null)]
    [InlineData("r1r 2zr 2zr d3r", "n1")]
    public void Neither_another_shard_nor_an_old_claim_takes_over(string sketch, string? successor) =>
        Assert.Equal(successor, Timeline(sketch).SuccessorOf("n0", 2 * Second)?.Node);

    [Theory]
    [InlineData("-- --", null)]
    [InlineData("Pr -r Pr", 0)]
    [InlineData("Pr PP PP rP", 1)]
    [InlineData("Pr -P PP rP Pr", 2)]
    [InlineData("PPr -Pr PPr", 0)]
    [InlineData("PPr -PP rPP", 1)]
    public void A_deposed_leader_or_the_leader_of_another_shard_is_no_change_of_leader(string sketch, int? changes) =>
        Assert.Equal(changes, Timeline(sketch).Changes);

    [Theory]
    [InlineData("Pr dr dP rP", "n1", null)]
    [InlineData("Pr dr dr dr Pr Pr", null, null)]
    [InlineData("Pr dr dr dr Pr PP", null, "n1")]
    [InlineData("Pr dr dr dr Pr Pr Pr Pr dP", null, null)]
    public void A_node_that_takes_over_after_the_old_primary_resumed_is_a_late_successor(
        string sketch, string? successor, string? late)
    {
        // A probe finds the node down just before the kill counts as applied.
        var kill = new FaultRow(1, "kill", "n0", 0, Second + 1, null, 3 * Second, 3 * Second, "", "");
        FaultRow[] faults = [kill, kill with { Id = 2, AppliedNs = 7 * Second }];
        var roles = Timeline(sketch);

        var failover = FailoverAnalysis.WithLateSuccessor(
            Assert.Single(FailoverAnalysis.OfFaults([kill], roles)), roles, faults);

        Assert.Equal((successor, late), (failover.Successor, failover.LateSuccessor));
    }

    [Fact]
    public void A_slow_answer_does_not_overwrite_that_of_a_later_probe()
    {
        var log = new RoleLog();
        log.Add(new RoleSpan("n0", NodeRole.Replica, 20, 20), askedNs: 15);
        log.Add(new RoleSpan("n0", NodeRole.Primary, 30, 30), askedNs: 10);

        Assert.Equal(NodeRole.Replica, log.Timeline.RoleAt("n0", 30));
    }

    [Fact]
    public void A_later_probe_that_timed_out_does_not_discard_a_slow_answer()
    {
        var log = new RoleLog();
        log.Add(new RoleSpan("n0", NodeRole.Unknown, 20, 20), askedNs: 15);
        log.Add(new RoleSpan("n0", NodeRole.Primary, 30, 30), askedNs: 10);
        log.Add(new RoleSpan("n0", NodeRole.Unknown, 40, 40), askedNs: 35);

        Assert.True(log.Timeline.Claims("n0"));
    }

    [Fact]
    public void The_file_and_the_samples_of_an_older_run_give_the_same_timeline()
    {
        using var directory = new ScratchDirectory();
        var path = Path.Combine(directory.FullPath, "roles.csv");
        var word = Gen.String[Gen.Char["Prsdz-"], 3, 3];
        word.Array[1, 12].Select(words => string.Join(' ', words)).Sample(sketch =>
        {
            var roles = Timeline(sketch);
            CsvRows.Write(path, roles.Spans.Select(RoleRow.Of));

            Assert.Equal(roles.Spans, CsvRows.Read<RoleRow>(path).Select(row => row.ToSpan()));
            Assert.Equal(roles.Spans, RoleTimeline.OfSamples(Rows(sketch)).Spans);
        }, iter: 50, threads: 1);
    }

    [Theory]
    [InlineData("Pr dP rP", true, "Normal")]
    [InlineData("Pr fr fP", false, "Normal detached n0")]
    [InlineData("Pr dP fP", true, "Normal detached n0")]
    [InlineData("Pr fP rP", true, "Normal")]
    [InlineData("Pr fP rP fP", true, "Normal")]
    [InlineData("Pf Pf", true, "Normal")]
    [InlineData("Pr fr", true, "NoPrimary")]
    [InlineData("Pr dP PP", true, "TooManyPrimaries")]
    [InlineData("Pr dP PP", false, "Unknown")]
    [InlineData("Pr dr rr", true, "NoPrimary")]
    [InlineData("Pr dr rr", false, "Unknown")]
    [InlineData("Pr dr dr", true, "NoPrimary down n0")]
    [InlineData("Pr dr dr", false, "Unknown silent n0")]
    [InlineData("Pr dr -r", true, "Unknown silent n0")]
    [InlineData("Pr dr sr", true, "Unknown")]
    [InlineData("Pr dP zP", true, "Normal down n0")]
    [InlineData("P- d- P-", true, "Normal")]
    [InlineData("rr dr rr", true, "Unknown")]
    [InlineData("PPr dPP PPP", true, "Unknown")]
    public void The_final_state_says_only_what_the_last_answers_prove(
        string sketch, bool hasContainers, string expected)
    {
        var samples = Rows(sketch).GroupBy(row => row.TNs).ToList();
        var rules = Unfenced with { SeesNodes = hasContainers, KnowsAllMembers = hasContainers };

        var state = FinalStates.Of(Timeline(sketch), rules, [.. samples[0]], [.. samples[^1]]);

        var nodes = state.Down.Select(node => " down " + node).Concat(state.Silent.Select(node => " silent " + node));
        nodes = nodes.Concat(state.Detached.Select(node => " detached " + node));
        Assert.Equal(expected, state.Leadership + string.Concat(nodes));
    }
}
