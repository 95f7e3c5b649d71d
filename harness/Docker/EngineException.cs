namespace Testbed.Harness.Clusters.Docker;

/// <summary>Refusals of an engine after which there is something to do.</summary>
internal enum EngineRefusal
{
    Other,
    PortTaken,
    SubnetTaken,
    FreezeMissed,
    DiskFull,
}

/// <summary>
/// The engine is not there, refused, or did not answer in time. The message is one line for a person.
/// </summary>
public sealed class EngineException(string message) : Exception(message)
{
    internal EngineRefusal Refusal { get; private init; }

    /// <summary>
    /// The API has one status and no code for all of these, so the engine's words are read, here alone. Those
    /// about ports changed with Docker 28.
    /// </summary>
    internal static EngineException Of(string said)
    {
        return new EngineException("the engine refused: " + said)
        {
            Refusal = Says("port is already allocated") || Says("failed to bind host port")
                || Says("address already in use") ? EngineRefusal.PortTaken
                : Says("overlaps") ? EngineRefusal.SubnetTaken
                : Says("unable to freeze") ? EngineRefusal.FreezeMissed
                : Says("no space left") ? EngineRefusal.DiskFull
                : EngineRefusal.Other,
        };

        bool Says(string words) => said.Contains(words, StringComparison.OrdinalIgnoreCase);
    }
}
