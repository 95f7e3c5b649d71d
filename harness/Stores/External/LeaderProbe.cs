using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>Checks whether a node is the leader.</summary>
internal sealed record LeaderProbe : Probe
{
    [Key("The probe to try if the 'leader' probe returns an error, such as an authentication failure. It is not used for a response that merely does not match.")]
    public Probe? Fallback { get; init; }

    /// <summary>True if the client describes the server, in place of a request and a pattern.</summary>
    internal bool AsksClient { get; init; }
}
