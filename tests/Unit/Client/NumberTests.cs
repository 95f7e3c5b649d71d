using Testbed.Client;
using Testbed.Protos.V1;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Client;

/// <summary>What the client hands on by number means the same on the other side.</summary>
public sealed class NumberTests
{
    [Fact]
    public void Requests_that_are_sent_have_the_numbers_of_the_wire() =>
        Assert.All(Enum.GetValues<RequestKind>().Except([RequestKind.Transaction]), kind =>
            Assert.Equal(kind.ToString(), ((KvKind)kind).ToString()));

    [Fact]
    public void Changes_of_the_members_have_the_numbers_of_the_api_and_of_the_wire() =>
        Assert.All(Enum.GetValues<MembersChange>(), change =>
        {
            Assert.Equal(change.ToString(), ((ChangeMembersRequest.Types.Change)change).ToString());
            Assert.Equal(change.ToString(), ((RaftAdminKind)change).ToString());
        });
}
