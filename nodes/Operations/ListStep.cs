namespace Testbed.Operations;

/// <summary>
/// A step of a transaction, which reads a list of numbers or appends a number to it. A missing list reads as empty.
/// </summary>
/// <param name="Key">The numeric id that identifies the list in the history.</param>
/// <param name="Name">The list's key in the store.</param>
/// <param name="Appended">The number to append, or null if the step is a read.</param>
public readonly record struct ListStep(long Key, string Name, long? Appended = null)
{
    /// <summary>
    /// Represents a list element that is not a number. It is never appended, so the checker reports any read that
    /// contains it.
    /// </summary>
    public const long Garbage = -1;

    /// <summary>The list that a read returned. It is set once the transaction has committed.</summary>
    public IReadOnlyList<long>? Found { get; init; }
}
