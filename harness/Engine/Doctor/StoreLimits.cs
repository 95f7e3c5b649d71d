using Testbed.Faults;
using Testbed.Operations;

namespace Testbed.Harness.Doctor;

/// <summary>What did not work in the trial of a store, each with the reason.</summary>
internal sealed class StoreLimits
{
    /// <summary>Those that the store or its client refused. A wrong answer is no limit: runs must find it.</summary>
    public Dictionary<OperationType, string> Operations { get; } = [];

    public Dictionary<FaultKind, string> Faults { get; } = [];

    /// <summary>Null: concurrent writes succeed.</summary>
    public string? WhyOneWriter { get; set; }

    /// <summary>Null: the leader probe works, or there is none.</summary>
    public string? WhyNoLeader { get; set; }
}
