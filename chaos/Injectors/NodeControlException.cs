namespace Testbed.Injectors;

/// <summary>
/// An action on a node failed, for example because the node was already down or a signal was refused. The message is a
/// single line for the user.
/// </summary>
public class NodeControlException(string message) : Exception(message)
{
    /// <summary>True if the remote side was reached and rejected the request.</summary>
    public bool IsRefusal { get; init; }
}
