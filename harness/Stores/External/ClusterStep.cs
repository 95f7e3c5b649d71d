namespace Testbed.Harness.Stores.External;

/// <summary>A request that modifies the cluster: a setup step, an action or a membership change.</summary>
internal record ClusterStep : Probe
{
    protected override bool MayAskAnyNode => true;
}
