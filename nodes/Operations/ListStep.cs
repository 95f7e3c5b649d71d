namespace Testbed.Operations;

/// <summary>A step of a transaction: it reads a list of numbers, or appends one. An absent list is empty.</summary>
/// <param name="Key">The list's number in the history.</param>
/// <param name="Name">Its key in the store.</param>
/// <param name="Appended">Null: the step is a read.</param>
public readonly record struct ListStep(long Key, string Name, long? Appended = null)
{
    /// <summary>Stands for an element that is no number. Nobody appends it, so the checker reports the read.</summary>
    public const long Garbage = -1;

    /// <summary>What a read returned, once its transaction has committed.</summary>
    public IReadOnlyList<long>? Found { get; init; }
}
