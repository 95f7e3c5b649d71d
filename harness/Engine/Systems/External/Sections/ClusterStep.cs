namespace Testbed.Harness.Systems.External;

/// <summary>A probe that does something to the cluster: a step of its setup, an action or a member change.</summary>
internal record ClusterStep : Probe
{
    protected override bool MayAskAnyNode => true;
}
