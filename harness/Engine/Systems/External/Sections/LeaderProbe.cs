namespace Testbed.Harness.Systems.External;

/// <summary>Checks whether a node is the leader.</summary>
internal sealed record LeaderProbe : Probe
{
    [Key("A probe to use if this one fails, for example without a login. A response that does not match is not a failure.")]
    public Probe? Fallback { get; init; }
}
