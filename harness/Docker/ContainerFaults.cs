using System.Diagnostics;
using Docker.DotNet.Models;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Docker;

/// <summary>
/// Injects faults through a container's resource limits: CPU throttling, out of memory, and disk full.
/// </summary>
internal sealed class ContainerFaults(DockerHost host, Cluster cluster)
{
    /// <summary>The length of a CPU quota (CFS) period. This is the kernel's default.</summary>
    public const long CpuPeriodMicros = 100_000;

    private const long MinMemoryBytes = 6 << 20;
    private const long PageBytes = 4096;
    private static readonly TimeSpan EffectTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DiskExitTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly long[] _throttledBefore = new long[cluster.Count];

    public IEnumerable<FaultProvider> Providers =>
    [
        Throttle(FaultKinds.Throttle, FaultKinds.Cpus),
        Throttle(FaultKinds.Starve, FaultKinds.ShareLeft),
        new(
            FaultKinds.Oom, (_, node, cancel) => ExhaustMemoryAsync(cluster[node], cancel),
            Restarting(RestoreMemoryAsync)),
        new(
            FaultKinds.DiskFull,
            (_, node, cancel) => cluster[node].ActAsync(() => FillDiskAsync(cluster[node]), cancel),
            Restarting(FreeDiskAsync)),
    ];

    private DataVolumes Volumes => host.Volumes ?? throw new NodeControlException(
        "the nodes have no size-limited volume to fill; pass --node-disk");

    public static long QuotaOf(double? cpus) => cpus is null ? -1 : (long)(cpus * CpuPeriodMicros);

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> if the run needs a CPU or memory limit that the Docker engine does
    /// not support. Docker itself would only print a warning and ignore the limit.
    /// </summary>
    public static void RequireLimits(SystemInfoResponse engine, ClusterOptions options)
    {
        Require(engine.CPUCfsQuota, "cpu", options.NodeCpus is not null ? "--node-cpus"
            : Planned(FaultKinds.Throttle) ?? Planned(FaultKinds.Starve));
        Require(engine.MemoryLimit, "memory", options.NodeMemoryBytes is not null ? "--node-memory"
            : Planned(FaultKinds.Oom));

        string? Planned(FaultKind kind) => options.Faults.Contains(kind) ? $"the fault {kind}" : null;

        void Require(bool isSupported, string controller, string? need)
        {
            if (need is not null && (!isSupported || engine.CgroupDriver == "none"))
            {
                throw new ClusterStartException(
                    $"{need} needs the cgroup controller '{controller}', which the Docker engine cannot use; "
                    + "a rootless engine needs cgroup v2 with that controller delegated");
            }
        }
    }

    private FaultProvider Throttle(FaultKind kind, FaultArgument cpus) => new(
        kind,
        (fault, node, cancel) =>
            cluster[node].ActAsync(() => ThrottleAsync(cluster[node], fault, fault[cpus], cancel), cancel),
        (_, node, cancel) => cluster[node].ActAsync(() => UnthrottleAsync(cluster[node]), cancel));

    /// <summary>Returns a heal action that undoes a fault and restarts the node if it has exited.</summary>
    private FaultAction Restarting(Func<ClusterNode, Task<FaultEvidence>> undo) => async (_, index, cancel) =>
    {
        var node = cluster[index];
        var undone = await node.ActAsync(() => undo(node), cancel);
        return undone.Then(await node.EnsureRunningAsync(cancel));
    };

    /// <summary>Lowers the CPU quota and waits until the kernel has throttled the node.</summary>
    private async Task<FaultEvidence> ThrottleAsync(
        ClusterNode node, PlannedFault fault, double cpus, CancellationToken cancel)
    {
        var life = Up(node);
        if (cpus >= cluster.Options.NodeCpus)
        {
            throw new NodeControlException(
                Invariant($"{node.Name} is already limited to {cluster.Options.NodeCpus} CPUs"));
        }

        var before = _throttledBefore[node.Index] = life.ThrottledPeriods() ?? 0;
        await SetCpusAsync(node, cpus);
        try
        {
            return await AwaitThrottlingAsync(life, node.Name, fault, cpus, before, cancel);
        }
        catch (NodeControlException)
        {
            await UnthrottleAsync(node);
            throw;
        }
    }

    /// <summary>Waits until the container has been throttled in more periods than before.</summary>
    public static async Task<FaultEvidence> AwaitThrottlingAsync(
        RunningContainer life, string name, PlannedFault fault, double cpus, long before, CancellationToken cancel)
    {
        var timeout = fault.EvidenceTimeout(EffectTimeout, minimum: TimeSpan.FromMicroseconds(2 * CpuPeriodMicros));
        for (var begun = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(begun) < timeout;)
        {
            await Task.Delay(Poll, cancel);
            if (life.ThrottledPeriods() > before)
            {
                var took = Stopwatch.GetElapsedTime(begun);
                return Invariant($"limited to {cpus} CPUs, throttled after {took.TotalMilliseconds:F0} ms");
            }
        }

        throw new NodeControlException(Invariant(
            $"{name} was not throttled: it never needed more than {cpus} CPUs within {timeout.TotalSeconds} s"));
    }

    private async Task<FaultEvidence> UnthrottleAsync(ClusterNode node)
    {
        var periods = (node.Running as RunningContainer)?.ThrottledPeriods() - _throttledBefore[node.Index];
        await SetCpusAsync(node, cluster.Options.NodeCpus);
        return periods is null
            ? "limit lifted" : Invariant($"limit lifted; throttled in {periods} periods of 100 ms");
    }

    /// <summary>Lowers the memory limit until the kernel's OOM killer kills the node.</summary>
    private async Task<FaultEvidence> ExhaustMemoryAsync(ClusterNode node, CancellationToken cancel)
    {
        var lowest = long.MaxValue;
        var exit = await node.EndByAsync(LowerAsync, cancel);

        // The engine can miss an OOM kill, and a remote kernel cannot be asked. SIGKILL at this moment is proof enough.
        if (!exit.OutOfMemory && exit.Code != NodeEnd.Killed)
        {
            throw new NodeControlException(
                $"{node.Name} exited when its memory ran out, but was not killed by the OOM killer: {exit}");
        }

        return (exit.OutOfMemory ? exit : exit.Then("presumably killed for memory (OOM)"))
            .Then(Invariant($"under a limit of {lowest / 1e6:F1} MB"));

        async Task LowerAsync()
        {
            var life = Up(node);
            for (var begun = Stopwatch.GetTimestamp(); !life.HasEnded;)
            {
                if (Stopwatch.GetElapsedTime(begun) > EffectTimeout)
                {
                    await RestoreMemoryAsync(node);
                    throw new NodeControlException(Invariant(
                        $"{node.Name} kept running under a memory limit of {lowest / 1e6:F1} MB"));
                }

                // cgroup v1 rejects a limit below the usage that remains after reclaiming the cache, so lower the limit
                // step by step as usage falls. cgroup v2 accepts any limit and kills the process.
                var used = host.Engine.Info.CgroupVersion == "2"
                    ? 0 : life.Sample().WorkingSetBytes ?? lowest;
                var wanted = Math.Max(MinMemoryBytes, used / PageBytes * PageBytes);
                if (used < lowest && wanted < lowest)
                {
                    var set = SetMemoryAsync(node, wanted);
                    await set.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    lowest = set.IsCompletedSuccessfully ? wanted : lowest;
                }

                await Task.Delay(Poll, cancel);
            }
        }
    }

    private async Task<FaultEvidence> RestoreMemoryAsync(ClusterNode node)
    {
        await SetMemoryAsync(node, cluster.Options.NodeMemoryBytes ?? host.Engine.Info.MemTotal);
        return "memory limit restored";
    }

    private async Task<FaultEvidence> FillDiskAsync(ClusterNode node)
    {
        var volumes = Volumes;
        var failure = "the volume's size limit is not enforced: writing a file as large as the whole volume succeeded";
        node.ExitExpected = true;
        try
        {
            await volumes.WriteFillerAsync(node.Index, volumes.Bytes);
        }
        catch (EngineException e) when (e.IsDiskFull)
        {
            return Invariant($"volume of {volumes.Bytes / 1e6:F0} MB filled: no space left on device");
        }
        catch (EngineException e)
        {
            failure = "cannot fill the volume: " + e.Message;
        }

        await FreeDiskAsync(node);
        throw new NodeControlException(failure);
    }

    private async Task<FaultEvidence> FreeDiskAsync(ClusterNode node)
    {
        await Volumes.WriteFillerAsync(node.Index, 0);

        // A node that has only just hit the full disk may still be about to exit.
        await TimeProvider.System.PollAsync(Poll, DiskExitTimeout, CancellationToken.None)
            .UntilAsync(() => node.State == NodeState.Down);

        node.ExitExpected = false;
        if (node.LastExit is not { } exit)
        {
            return "volume freed; the node had kept running";
        }

        if (cluster.Options.System.BuiltIn?.DiskFailedCode is { } expected && exit.Code != expected)
        {
            cluster.ReportCrash(
                $"{node.Name} exited while its disk was full, but for another reason: {exit}", node.Index);
        }

        return $"volume freed; the node had stopped with {exit}";
    }

    private Task SetCpusAsync(ClusterNode node, double? cpus) =>
        UpdateAsync(
            node, new ContainerUpdateParameters { CPUPeriod = CpuPeriodMicros, CPUQuota = QuotaOf(cpus) });

    private Task SetMemoryAsync(ClusterNode node, long bytes) =>
        UpdateAsync(node, new ContainerUpdateParameters { Memory = bytes, MemorySwap = bytes });

    private Task UpdateAsync(ClusterNode node, ContainerUpdateParameters limits) =>
        Engine.CallAsync(c =>
            host.Engine.Client.Containers.UpdateContainerAsync(host.ContainerOf(node.Index), limits, c));

    private static RunningContainer Up(ClusterNode node) =>
        node is { State: NodeState.Up, Running: RunningContainer life }
            ? life : throw new NodeControlException($"{node.Name} is not running");
}
