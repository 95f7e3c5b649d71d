using Xunit.v3;

namespace Testbed.Tests;

/// <summary>
/// Leaves a unit or simulation test out of the quick tier: it takes over a second or needs a program.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "slow")];
}

/// <summary>Puts an end-to-end test into the quick tier. All others are slow.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class QuickAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "quick")];
}

/// <summary>
/// Lets CI run a slow end-to-end test beside others. The test must offer little load, tolerate a busy machine and share
/// no state, such as Docker's. Gates and comparisons do not qualify, because they repeat disturbed runs.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class ConcurrentAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "concurrent")];
}

/// <summary>
/// Lets CI run an end-to-end test that uses Docker beside one <see cref="ProcessLaneAttribute"/> test. The test has the
/// engine to itself, but must tolerate that another run shares the CPUs.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class DockerLaneAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "docker-lane")];
}

/// <summary>
/// Lets CI run an end-to-end test beside one <see cref="DockerLaneAttribute"/> test. The test must offer little load,
/// tolerate that another run shares the CPUs, and not use Docker.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class ProcessLaneAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "process-lane")];
}

/// <summary>Makes CI start a Kubernetes for an end-to-end test, and run no other test meanwhile.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class OnKubernetesAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "kubernetes")];
}
