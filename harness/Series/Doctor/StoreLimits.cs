using Testbed.Faults;
using Testbed.Operations;

namespace Testbed.Harness.Series.Doctor;

/// <summary>The features that failed in a store's smoke test, with the reasons.</summary>
internal sealed class StoreLimits
{
    /// <summary>
    /// The operation types that the store or its client rejected. For <c>harness hunt</c>, an operation type that
    /// returned a wrong result is not listed, so that later runs can expose the bug.
    /// </summary>
    public Dictionary<OperationType, string> Operations { get; } = [];

    public Dictionary<FaultKind, string> Faults { get; } = [];

    /// <summary>The reason why concurrent writes failed, or null if they succeeded.</summary>
    public string? WhyOneWriter { get; set; }

    /// <summary>The reason why the leader probe failed, or null if it works or is not defined.</summary>
    public string? WhyNoLeader { get; set; }
}
