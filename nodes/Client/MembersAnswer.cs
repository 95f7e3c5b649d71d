namespace Testbed.Client;

/// <summary>The membership changes that an operator can request from a Raft cluster.</summary>
public enum MembersChange : byte
{
    /// <summary>Adds a non-member as a learner.</summary>
    AddLearner = 1,

    /// <summary>Promotes a learner that has caught up to a voter.</summary>
    Promote = 2,

    Remove = 3,

    /// <summary>Transfers leadership to a voter.</summary>
    Transfer = 4,
}

/// <summary>The outcome of a membership change request.</summary>
public enum MembersOutcome : byte
{
    /// <summary>The change is under way, or there is nothing left to change.</summary>
    Agreed,

    /// <summary>The node is not the leader, or is unreachable.</summary>
    AskAnother,

    /// <summary>Another change is in progress, or the request timed out. Retrying is safe.</summary>
    AskLater,

    Refused,
}

/// <summary>A node's response to a membership change request.</summary>
public readonly record struct MembersAnswer(MembersOutcome Outcome, string Text);
