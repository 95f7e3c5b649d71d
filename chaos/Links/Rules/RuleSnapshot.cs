namespace Testbed.Links;

/// <summary>
/// A snapshot of all rules. It is immutable, except for the <c>Superseded</c> signal and the pacing state of slow
/// links.
/// </summary>
internal sealed class RuleSnapshot(LinkRule[] rules, LinkPace?[] paces)
{
    // Run continuations asynchronously, so that forwarding loops do not resume inside the command that updates the
    // rules.
    private readonly TaskCompletionSource _superseded =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when another snapshot replaces this one.</summary>
    public Task Superseded => _superseded.Task;

    /// <summary>Returns the rule of the pair with this index.</summary>
    public ref readonly LinkRule Of(int pair) => ref rules[pair];

    /// <summary>Returns the pacing state of a pair, or null if the pair is not slowed down.</summary>
    public LinkPace? PaceOf(int pair) => paces[pair];

    /// <summary>Wakes the flows that are waiting for the next snapshot.</summary>
    public void Supersede() => _superseded.TrySetResult();
}
