using Testbed.Faults;
using Testbed.Operations;

namespace Testbed.Harness.Doctor;

/// <summary>The features that failed in a store's smoke test, with the reasons.</summary>
internal sealed class StoreLimits
{
    /// <summary>
    /// The operations that the store or its client rejected. For a hunt, operations with wrong results are not listed,
    /// so that runs can expose them.
    /// </summary>
    public Dictionary<OperationType, string> Operations { get; } = [];

    public Dictionary<FaultKind, string> Faults { get; } = [];

    /// <summary>The reason why concurrent writes failed, or null if they succeeded.</summary>
    public string? WhyOneWriter { get; set; }

    /// <summary>The reason why the leader probe failed, or null if it works or is not defined.</summary>
    public string? WhyNoLeader { get; set; }
}
