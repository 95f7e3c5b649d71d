namespace Testbed.Harness.Systems.External;

/// <summary>A probe that changes the cluster: a setup step, an action or a membership change.</summary>
internal record ClusterStep : Probe
{
    protected override bool MayAskAnyNode => true;
}
