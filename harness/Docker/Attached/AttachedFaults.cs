using System.Collections.Concurrent;
using System.Diagnostics;
using Testbed.Faults;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Docker.Attached;

/// <summary>Injects faults into a user's containers. Disposing it undoes those that are still active.</summary>
internal sealed class AttachedFaults(
    Engine engine, Toolbox toolbox, ClusterOptions options, IReadOnlyList<AttachedNode> nodes,
    IReadOnlyList<string> coordinatorIds) : IAsyncDisposable
{
    /// <summary>Docker's default time between the stop signal and SIGKILL.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(30);

    private readonly ContainerUndo _steps = new(engine, toolbox, options.Owner);
    private readonly UndoLog _log = new(options.Warn) { Tell = options.Warn };
    private readonly ConcurrentDictionary<int, Func<Task<FaultEvidence>>> _heals = new();

    public async Task<FaultEvidence> InjectAsync(PlannedFault fault, int index, CancellationToken cancel)
    {
        try
        {
            // Undoing the fault would otherwise start or resume a container that the user has stopped.
            var target = index == FaultTarget.NoNode ? null : await nodes[index].RefreshAsync();
            if (target is { IsRunning: false } or { State.Paused: true })
            {
                throw new NodeControlException($"{target.Name} is not running");
            }

            if (fault.Kind == FaultKinds.Partition)
            {
                return await PartitionAsync(fault, index);
            }

            if (fault.Kind == FaultKinds.Pause)
            {
                return await PauseAsync(fault, nodes[index], cancel);
            }

            return fault.Kind.EndsNode ? await EndAsync(fault, nodes[index], cancel)
                : await ThrottleAsync(fault, nodes[index], cancel);
        }
        catch (NodeControlException)
        {
            // If this fails too, the entries stay until the end of the run.
            await _log.UndoAsync(fault.Id).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (fault.Kind.EndsNode)
            {
                nodes[index].IsHeldDown = false;
            }

            throw;
        }
    }

    public Task<FaultEvidence> HealAsync(PlannedFault fault) => _heals[fault.Id]();

    public Task UndoAllAsync() => _log.TryUndoAsync();

    public async ValueTask DisposeAsync() => await UndoAllAsync();

    /// <summary>Kills or stops a container. Docker then suspends its restart policy until the next start.</summary>
    private async Task<FaultEvidence> EndAsync(PlannedFault fault, AttachedNode node, CancellationToken cancel)
    {
        var running = node.Running;
        var isOrderly = fault.Kind != FaultKinds.Kill;
        await RecordAsync(fault, node.Container, UndoStep.Start);
        _heals[fault.Id] = () => StartAsync(fault, node);
        node.IsHeldDown = true;
        var begun = Stopwatch.GetTimestamp();
        await running.SignalAsync(isOrderly, cancel);
        var grace = node.Container.Details.Config?.StopTimeout is { Ticks: >= 0 } own ? own : GracePeriod;
        if (isOrderly && !await TimeProvider.System.EndsWithinAsync(grace, running.Exit, cancel))
        {
            await running.SignalAsync(orderly: false, cancel);
        }

        var exit = await TimeProvider.System.WithinAsync(ExitTimeout, running.Exit.WaitAsync, cancel)
             ?? throw new NodeControlException($"{node.First.Name} did not stay down");
        var took = Stopwatch.GetElapsedTime(begun);
        await node.RefreshAsync();
        return Invariant($"{node.First.Name} ended with {exit} after {took.TotalMilliseconds:F0} ms");
    }

    private async Task<FaultEvidence> StartAsync(PlannedFault fault, AttachedNode node)
    {
        var before = await node.RefreshAsync();
        var endedEarly = before.IsRunning && node.IsHeldDown && !fault.Kind.EndsAtOnce;
        await _log.UndoAsync(fault.Id);
        await node.RefreshAsync();
        node.IsHeldDown = false;
        if (endedEarly)
        {
            return new Refuted($"another program started {before.Name} before the fault was over");
        }

        return "container started";
    }

    private async Task<FaultEvidence> PauseAsync(PlannedFault fault, AttachedNode node, CancellationToken cancel)
    {
        await RecordAsync(fault, node.Container, UndoStep.Unpause);
        _heals[fault.Id] = async () =>
        {
            var before = await node.RefreshAsync();
            await _log.UndoAsync(fault.Id);
            await node.RefreshAsync();
            return before.State.Paused ? (FaultEvidence)"container state running"
                : new Refuted($"another program resumed {before.Name} before the fault was over");
        };
        var evidence = await node.Running.PauseAsync(cancel);
        await node.RefreshAsync();
        return evidence;
    }

    private async Task<FaultEvidence> ThrottleAsync(PlannedFault fault, AttachedNode node, CancellationToken cancel)
    {
        // Docker has two forms of the limit, and rejects a mix. An update ignores 0, so -1 stands for no quota.
        var host = node.Container.Host;
        var step = UndoStep.SetNanoCpus;
        var former = host.NanoCPUs;
        var perCpu = 1_000_000_000L;
        if (former == 0)
        {
            step = UndoStep.SetCpuQuota;
            former = host.CPUQuota > 0 ? host.CPUQuota : -1;
            perCpu = host.CPUPeriod > 0 ? host.CPUPeriod : ContainerFaults.CpuPeriodMicros;
        }

        var cpus = fault[FaultKinds.Cpus];
        var limit = (long)(cpus * perCpu);
        if (former > 0 && former <= limit)
        {
            throw new NodeControlException(Invariant($"{node.First.Name} is already limited to {(double)former / perCpu} CPUs"));
        }

        var running = node.Running;
        var before = running.ThrottledPeriods() ?? 0;
        await RecordAsync(fault, node.Container, step, former);
        _heals[fault.Id] = async () =>
        {
            await _log.UndoAsync(fault.Id);
            return Invariant($"former limit restored; throttled in {running.ThrottledPeriods() - before} periods");
        };
        await _steps.ApplyAsync(node.Container, step, limit);
        return await ContainerFaults.AwaitThrottlingAsync(running, node.First.Name, fault, cpus, before, cancel);
    }

    /// <summary>
    /// Cuts the links between nodes at both ends. Links to coordinators are cut only at the node, which then can
    /// neither ask nor answer them.
    /// </summary>
    private async Task<FaultEvidence> PartitionAsync(PlannedFault fault, int index)
    {
        var target = index == FaultTarget.NoNode ? fault.Target : FaultTarget.Apart(index, nodes.Count);
        var away = index == FaultTarget.NoNode ? target.Away(nodes.Count) : [index];
        var inspecting = coordinatorIds.Select(id => UserContainer.InspectAsync(engine, id));
        var coordinators = await Task.WhenAll(inspecting);
        await Task.WhenAll(nodes.Select(node => node.RefreshAsync()));
        List<Task<Cut>> cutting = [];
        foreach (var (one, node) in nodes.Index())
        {
            var addresses = nodes.Where((_, other) => target.AreApart(one, other, nodes.Count))
                .SelectMany(peer => peer.Addresses).ToList();
            if (away.Contains(one))
            {
                addresses.AddRange(coordinators.SelectMany(each => each.Addresses));
            }

            if (addresses.Count > 0 && !node.IsDown)
            {
                cutting.Add(CutAsync(fault, node, addresses));
            }
        }

        var cuts = await Task.WhenAll(cutting);
        _heals[fault.Id] = async () =>
        {
            var dropped = (await Task.WhenAll(cuts.Select(cut => ReconnectAsync(fault, cut)))).Sum();
            return BlackholeRoutes.Removed(dropped);
        };
        var words = "blackhole routes in " + string.Join(", ", cuts.Select(cut => cut.Entry.Name))
            + (coordinators.Length == 0 ? "" : "; also cut off from " + string.Join(", ", coordinators.Select(each => each.Name)));

        // One end's routes are enough to break a link.
        var first = cuts.Select(cut => cut.Timestamp).DefaultIfEmpty(Stopwatch.GetTimestamp()).Min();
        return new Backdated(words, Stopwatch.GetElapsedTime(first));
    }

    private async Task<Cut> CutAsync(PlannedFault fault, AttachedNode node, List<string> addresses)
    {
        var container = node.Container;
        var entry = await RecordAsync(fault, container, UndoStep.RemoveRoutes, fault.Id);
        var unrouted = await Blackholes.AddAsync(toolbox, container, fault.Id, addresses);
        return new Cut(node, container.State.Pid, entry, unrouted, Stopwatch.GetTimestamp());
    }

    /// <summary>Returns the number of packets that the cut discarded.</summary>
    private async Task<long> ReconnectAsync(PlannedFault fault, Cut cut)
    {
        var container = await cut.Node.RefreshAsync();
        var unrouted = container.State.Pid != cut.Pid ? cut.UnroutedBefore
            : await Blackholes.RemoveAsync(toolbox, container, fault.Id);
        await _log.ForgetAsync(cut.Entry);
        return unrouted - cut.UnroutedBefore;
    }

    private async Task<IUndoEntry> RecordAsync(PlannedFault fault, UserContainer target, UndoStep step, long value = 0)
    {
        var entry = await _steps.AddAsync(target, step, value);
        _log.Add(entry, fault.Id);
        return entry;
    }

    private sealed record Cut(AttachedNode Node, long Pid, IUndoEntry Entry, long UnroutedBefore, long Timestamp);
}
