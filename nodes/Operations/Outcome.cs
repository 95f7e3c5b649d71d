namespace Testbed.Operations;

/// <summary>
/// What is known about an operation when it ends, from the client's answer to the report. Only
/// <see cref="Corrupt"/> and <see cref="Shed"/> are the load generator's, and not said by a client.
/// </summary>
public enum Outcome : byte
{
    /// <summary>It took effect exactly once, or the read saw a value (a scan: any number of keys).</summary>
    Ok = 0,

    /// <summary>A read that proved the key absent: an answer like any other.</summary>
    NotFound = 1,

    /// <summary>It certainly had and will have no effect.</summary>
    Failed = 2,

    /// <summary>
    /// It may have taken effect, now or later: a deadline passed or a stream broke after sending.
    /// </summary>
    Unknown = 3,

    /// <summary>A compare-and-set that met another value than it expected: it had no effect.</summary>
    PreconditionFailed = 4,

    /// <summary>A value came back that is not what its identity says; makes the verdict invalid.</summary>
    Corrupt = 5,

    /// <summary>Never sent: the in-flight limit was reached.</summary>
    Shed = 6,

    /// <summary>A transaction was rolled back for a conflict: an answer with a latency, but no goodput.</summary>
    Aborted = 7,
}

public static class OutcomeNames
{
    public const int Count = 8;

    private static readonly Dictionary<string, Outcome> Outcomes =
        Enum.GetValues<Outcome>().ToDictionary(Of);

    public static string Of(Outcome outcome) => outcome switch
    {
        Outcome.Ok => "ok",
        Outcome.NotFound => "not-found",
        Outcome.Failed => "failed",
        Outcome.Unknown => "unknown",
        Outcome.PreconditionFailed => "precondition-failed",
        Outcome.Corrupt => "corrupt",
        Outcome.Aborted => "aborted",
        _ => "shed",
    };

    /// <summary>The outcome with this name; null for none.</summary>
    public static Outcome? Find(string name) => Outcomes.TryGetValue(name, out var outcome) ? outcome : null;

    /// <summary>The store did its job, so this is no outage.</summary>
    public static bool IsAnswer(this Outcome outcome) => outcome is Outcome.Ok or Outcome.NotFound or Outcome.Aborted;

    public static bool IsAnswer(string name) => Find(name)?.IsAnswer() == true;
}
