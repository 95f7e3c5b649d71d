namespace Testbed.Reports.Runs;

/// <summary>The importance of a fact about a run, highest first.</summary>
internal enum MessageRank
{
    /// <summary>A split brain, or something that the user must repair.</summary>
    Alarm,

    /// <summary>The reason why a run is INVALID.</summary>
    Violation,
    WrongAnswer,
    NotTested,
    MissedLimit,

    /// <summary>The faults that were injected, and that no operation failed.</summary>
    Faults,

    /// <summary>An outage of other clients or the application that was much longer than any of the load's.</summary>
    LongerOutage,
    Outage,

    /// <summary>The result of the check, in a run that asks no other question.</summary>
    Checked,
    Stall,

    /// <summary>Good news despite an outage, such as the name of a successor.</summary>
    Aftermath,
}

/// <summary>One fact about a run, as a sentence without its full stop.</summary>
internal sealed record RunMessage(MessageRank Rank, string Text)
{
    /// <summary>
    /// A few words that open the result if this is the first message, but too long for the first line.
    /// </summary>
    public string? Title { get; init; }

    /// <summary>True if this only says what was done to the store. It never displaces its effect.</summary>
    public bool IsContext { get; init; }

    /// <summary>The step that the user should take, as an imperative clause. Null if there is none.</summary>
    public string? Next { get; init; }
}
