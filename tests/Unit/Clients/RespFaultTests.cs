using System.Net;
using System.Text;
using Testbed.Clients.Connections;
using Testbed.Clients.Resp;

namespace Testbed.Tests.Unit.Clients;

/// <summary>Which errors of Redis prove that a write was not done.</summary>
public sealed class RespFaultTests
{
    [Theory]
    [InlineData("READONLY You can't write against a read only replica.", true, true)]
    [InlineData("LOADING Redis is loading the dataset in memory", true, true)]
    [InlineData("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.", true, true)]
    [InlineData("CLUSTERDOWN The cluster is down", true, true)]
    [InlineData("NOREPLICAS Not enough good replicas to write.", true, true)]
    [InlineData("MISCONF Errors writing to the AOF file", true, true)]
    [InlineData("BUSY Redis is busy running a script.", true, true)]
    [InlineData("OOM command not allowed when used memory > 'maxmemory'.", true, false)]
    [InlineData("NOAUTH Authentication required.", true, false)]
    [InlineData("ERR something that nobody knows", false, false)]
    [InlineData("UNBLOCKED force unblock from blocking operation", false, false)]
    public void A_reply_is_proof_only_if_it_is_given_before_the_command_runs(
        string reply, bool nothingDone, bool isPassing)
    {
        var fault = RespFault.Of(new RespReply('-', Encoding.UTF8.GetBytes(reply)));
        Assert.Equal((nothingDone, isPassing), (fault.NothingDone, fault.IsTransient));
    }

    [Fact]
    public void A_lost_connection_or_answer_is_proof_only_for_what_was_never_sent() => Assert.Equal(
        [Delivery.Unreachable, Delivery.Refused],
        Enum.GetValues<Delivery>().Where(end => RespFault.Of(end).NothingDone));

    [Theory]
    [InlineData("0a 1b 0a 0a", "0a", "1b")]
    [InlineData("1a 1b", "1b", "1b")]
    [InlineData("0a 0a -", "1b", "0a")]
    [InlineData("0a - -", "1b", "1b")]
    [InlineData("- -", "1b", "1b")]
    [InlineData("0a -", "1b", "1b")]
    [InlineData("0a -", "1b", "0a", true)]
    [InlineData("0a - -", "1b", "0a", true)]
    [InlineData("0a 1b", "1b", "1b", true)]
    [InlineData("- -", "1b", "1b", true)]
    public void The_latest_failover_is_followed_until_no_sentinel_upholds_it_and_a_majority_or_its_node_denies_it(
        string upheld, string current, string expected, bool isDemoted = false)
    {
        var opinions = upheld.Split(' ').Select(word => word == "-" ? null : Parse(word)).ToList();

        Assert.Equal(Parse(expected), Sentinels.Choose(Parse(current), opinions, isDemoted));

        static Sentinels.Opinion Parse(string text) => new(text[0] - '0', new DnsEndPoint(text[1..], 1));
    }
}
