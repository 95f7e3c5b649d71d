namespace Testbed.Raft.Membership;

internal enum VoteResult : byte
{
    /// <summary>The result depends on outstanding responses.</summary>
    Pending,

    /// <summary>The vote cannot be won, whatever the outstanding responses say.</summary>
    Lost,

    Won,
}
