using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker.Resources;

/// <summary>The resource usage of a container since its last start.</summary>
internal interface INodeResources
{
    /// <summary>A description of where the metrics come from.</summary>
    string Source { get; }

    /// <summary>Returns the current usage, with null for unknown values. Never throws.</summary>
    NodeUse Read();

    /// <summary>Returns the number of periods in which the CPU quota ran out, or null if unknown.</summary>
    long? ThrottledPeriods();
}
