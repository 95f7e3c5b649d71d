using System.Net;
using StackExchange.Redis;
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
        var fault = RespFault.Of(new RedisServerException(reply));
        Assert.Equal((nothingDone, isPassing), (fault!.Value.NothingDone, fault.Value.IsPassing));
    }

    [Theory]
    [InlineData(CommandStatus.WaitingToBeSent, true)]
    [InlineData(CommandStatus.WaitingInBacklog, true)]
    [InlineData(CommandStatus.Sent, false)]
    [InlineData(CommandStatus.Unknown, false)]
    public void A_lost_connection_or_answer_is_proof_only_for_what_was_never_sent(
        CommandStatus status, bool nothingDone)
    {
        var lost = new RedisConnectionException(ConnectionFailureType.SocketFailure, "", null, status);
        Assert.Equal(nothingDone, RespFault.Of(lost)!.Value.NothingDone);
        Assert.Equal(nothingDone, RespFault.Of(new RedisTimeoutException("", status))!.Value.NothingDone);
    }

    [Theory]
    [InlineData(CommandStatus.Sent, false)]
    [InlineData(CommandStatus.WaitingToBeSent, true)]
    public void That_there_is_no_connection_proves_nothing_of_a_command_that_was_written(
        CommandStatus status, bool nothingDone) => Assert.Equal(nothingDone, RespFault.Of(
            new RedisConnectionException(ConnectionFailureType.UnableToResolvePhysicalConnection, "", null, status))!
            .Value.NothingDone);

    [Fact]
    public void The_sentinel_with_the_latest_failover_is_followed_however_many_disagree()
    {
        var (former, next) =
            (new Sentinels.Opinion(0, new IPEndPoint(1, 1)), new Sentinels.Opinion(1, new IPEndPoint(1, 2)));
        Sentinels.Opinion[] heard = [former, next, former, former, former with { Epoch = 1 }];
        Assert.Equal(next, heard.Aggregate((Sentinels.Opinion?)null, Sentinels.Newest));
    }

    [Fact]
    public void What_the_library_did_not_throw_is_not_read() =>
        Assert.Null(RespFault.Of(new TimeoutException()));
}
