namespace Testbed.Evaluation;

/// <summary>The question that a run was made to answer. Its headline and its page open with the answer.</summary>
internal enum RunQuestion
{
    /// <summary>The run has no special question, so its verdict or its worst incident comes first.</summary>
    None,

    /// <summary>How long are writes down at a failover, and are any lost?</summary>
    Failovers,

    /// <summary>Up to which rate does the store keep up?</summary>
    Capacity,

    /// <summary>Does the store recover from a spike, and how soon?</summary>
    Recovery,

    /// <summary>How much latency and traffic does the distance between the sites cause?</summary>
    Sites,

    /// <summary>How much did the faults cost? A run whose verdict does not count has no answer to this.</summary>
    Faults,
}
