using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Docker;
using SystemInfoResponse = Docker.DotNet.Models.SystemInfoResponse;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>An engine makes a container without the limits that it cannot set, and only warns.</summary>
public sealed class EngineLimitTests
{
    private static readonly ClusterOptions Unlimited =
        new() { Strategy = "raft", LogDirectory = "", DataDirectory = "", Seed = 1 };

    [Theory]
    [InlineData(true, true, "systemd", false, false)]
    [InlineData(false, true, "systemd", true, false)]
    [InlineData(true, false, "cgroupfs", false, true)]
    [InlineData(true, true, "none", true, true)]
    public void Limits_and_faults_are_refused_where_their_controller_is_missing(
        bool hasCpu, bool hasMemory, string driver, bool refusesCpu, bool refusesMemory)
    {
        var engine = new SystemInfoResponse
        {
            CPUCfsQuota = hasCpu, MemoryLimit = hasMemory, CgroupDriver = driver,
        };
        ClusterOptions[] asked =
        [
            Unlimited, Unlimited with { NodeCpus = 0.5 }, Unlimited with { Faults = [FaultKinds.Throttle] },
            Unlimited with { NodeMemoryBytes = 1 << 28 }, Unlimited with { Faults = [FaultKinds.Oom] },
        ];

        Assert.Equal(
            [false, refusesCpu, refusesCpu, refusesMemory, refusesMemory],
            asked.Select(options =>
                Record.Exception(
                    () => ContainerFaults.RequireLimits(engine, options)) is ClusterStartException));
    }
}
