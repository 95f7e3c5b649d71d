using Testbed.Harness.Clusters;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Which node leads when several claim to.</summary>
public sealed class LeaderClaimsTests
{
    private static readonly NodeStatus Leader = new([new("role", "leader")]);
    private static readonly NodeStatus Follower = new([new("role", "follower")]);

    private readonly LeaderClaims _claims = new();

    [Fact]
    public void Without_terms_the_newest_claim_wins_whatever_the_number_of_its_node()
    {
        Assert.Equal(0, _claims.Observe([Leader, Follower]));
        Assert.Equal(1, _claims.Observe([Leader, Leader]));
        Assert.Equal(1, _claims.Observe([Follower, Leader]));
        Assert.Equal(0, _claims.Observe([Leader, Leader]));
    }

    [Fact]
    public void A_leader_that_wakes_from_a_pause_does_not_displace_its_successor()
    {
        Assert.Equal(0, _claims.Observe([Leader, Follower]));
        Assert.Null(_claims.Observe([null, Follower]));
        Assert.Equal(1, _claims.Observe([null, Leader]));
        Assert.Equal(1, _claims.Observe([Leader, Leader]));
    }

    [Fact]
    public void A_primary_that_restarts_as_one_does_not_displace_its_successor()
    {
        Assert.Equal(0, _claims.Observe([Leader, Follower]));
        Assert.Equal(1, _claims.Observe([new([new("role", "starting")]), Leader]));
        Assert.Equal(1, _claims.Observe([Leader, Leader]));
    }

    [Fact]
    public void A_higher_term_wins_over_a_newer_claim()
    {
        static NodeStatus LeaderOf(string term) => new([new("role", "leader"), new("term", term)]);

        Assert.Equal(1, _claims.Observe([null, LeaderOf("5")]));
        Assert.Equal(1, _claims.Observe([LeaderOf("4"), LeaderOf("5")]));
    }
}
