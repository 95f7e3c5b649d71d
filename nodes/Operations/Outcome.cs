namespace Testbed.Operations;

/// <summary>
/// The outcome of an operation, as returned by clients and shown in reports. <see cref="Corrupt"/> and
/// <see cref="Shed"/> are assigned by the load generator, never by a client.
/// </summary>
public enum Outcome : byte
{
    /// <summary>
    /// The write took effect exactly once, the read returned a value, or the scan returned any number of keys.
    /// </summary>
    Ok = 0,

    /// <summary>The read succeeded and found that the key does not exist.</summary>
    NotFound = 1,

    /// <summary>The operation had no effect and never will.</summary>
    Failed = 2,

    /// <summary>
    /// The operation may have taken effect, or still may: it timed out or its connection broke after it was sent.
    /// </summary>
    Unknown = 3,

    /// <summary>A compare-and-set found a value other than the expected one, and had no effect.</summary>
    PreconditionFailed = 4,

    /// <summary>
    /// The returned value failed its integrity check: its content does not match the write id embedded in it. The run's
    /// verdict is then "invalid".
    /// </summary>
    Corrupt = 5,

    /// <summary>The operation was dropped without being sent, because the in-flight limit was reached.</summary>
    Shed = 6,

    /// <summary>
    /// The transaction was rolled back because of a conflict. It counts toward latency but not goodput.
    /// </summary>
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

    /// <summary>Returns the outcome with the given name, or null if there is none.</summary>
    public static Outcome? Find(string name) => Outcomes.TryGetValue(name, out var outcome) ? outcome : null;

    /// <summary>
    /// Returns true if the store responded normally, so the operation does not count toward an outage.
    /// </summary>
    public static bool IsAnswer(this Outcome outcome) => outcome is Outcome.Ok or Outcome.NotFound or Outcome.Aborted;

    public static bool IsAnswer(string name) => Find(name)?.IsAnswer() == true;
}
