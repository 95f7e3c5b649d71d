namespace Testbed.Harness.Options;

/// <summary>
/// The addresses and the login that were found in the user's containers. They are never saved, so a rerun finds them
/// again. This is no record, which would print the password.
/// </summary>
/// <param name="nodes">The addresses, or null if the user gave them.</param>
/// <param name="inference">A clause that says what the harness chose by itself.</param>
internal sealed class FoundStore(NodeChoice? nodes, IReadOnlyDictionary<string, string> settings, string inference)
{
    public NodeChoice? Nodes => nodes;

    /// <summary>The client's settings. Those that the user gave take precedence.</summary>
    public IReadOnlyDictionary<string, string> Settings => settings;

    public string Inference => inference;
}
