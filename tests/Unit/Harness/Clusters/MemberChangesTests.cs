using Testbed.Harness.Clusters;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

public sealed class MemberChangesTests
{
    [Theory]
    [InlineData("n0.1 n1.1 n2.1", "", "", 3)]
    [InlineData("n1.1 n3.2", "", "", 0)]
    [InlineData("n0.1 n3.2 n4.2", "", "", 1)]
    [InlineData("n0.1 n3.2", "n0.1 n1.1", "n2.4", 4)]
    public void The_lowest_number_that_is_no_member_is_free(
        string voters, string outgoing, string learners, int free) =>
        Assert.Equal(free, MemberChanges.FreeNumber(new(Status(voters, outgoing, learners))));

    [Fact]
    public void A_full_cluster_has_no_free_number()
    {
        var all = string.Join(' ', Enumerable.Range(0, 32).Select(n => $"n{n}.1"));
        var e = Assert.Throws<NodeControlException>(() => MemberChanges.FreeNumber(new(Status(all, "", ""))));
        Wording.Hold(e.Message);
    }

    private static Dictionary<string, string> Status(string voters, string outgoing, string learners) =>
        new() { ["voters"] = voters, ["voters_outgoing"] = outgoing, ["learners"] = learners };
}
