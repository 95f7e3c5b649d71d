using System.Collections.Concurrent;
using System.Diagnostics;
using k8s;
using k8s.Models;
using Testbed.Faults;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>Injects faults into a user's Pods. Each of them ends without the harness, too.</summary>
/// <param name="coordinators">The containers from which a partition separates a node too.</param>
/// <param name="interruption">Ends the wait for a replacement, which Kubernetes makes anyway.</param>
internal sealed class PodFaults(
    KubeApi api, PodDoors doors, PartitionHelper helper, IReadOnlyList<UserPod> nodes,
    IReadOnlyList<UserPod> coordinators, CancellationToken interruption)
{
    private const string EndedEarly = "it ended by itself, because the connection to the Pod was lost";

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<int, Func<CancellationToken, Task<FaultEvidence>>> _heals = new();
    private readonly ConcurrentDictionary<HeldFault, bool> _held = new();

    public async Task<FaultEvidence> InjectAsync(PlannedFault fault, int index)
    {
        if (fault.Kind == FaultKinds.Partition)
        {
            return await PartitionAsync(fault, index);
        }

        var node = nodes[index];
        var pod = Running(node);
        if (fault.Kind == FaultKinds.Pause)
        {
            return await PauseAsync(fault, node, pod);
        }

        var evidence = fault.Kind == FaultKinds.Kill
            ? await KillAsync(fault, node, pod) : await DeleteAsync(fault, node, pod);
        node.Ends++;
        return evidence;
    }

    public Task<FaultEvidence> HealAsync(PlannedFault fault, CancellationToken cancel) => _heals[fault.Id](cancel);

    public async Task UndoAllAsync()
    {
        await Task.WhenAll(_held.Keys.Select(EndAsync));
        foreach (var node in nodes)
        {
            node.IsPaused = false;
        }
    }

    private static V1Pod Running(UserPod node) =>
        node.Start() is not null && node.Current is { Metadata.DeletionTimestamp: null } pod
            ? pod : throw new NodeControlException($"{node.Name} is not running");

    private async Task<FaultEvidence> DeleteAsync(PlannedFault fault, UserPod node, V1Pod pod)
    {
        // The Pod keeps its grace period. A forced deletion would start its replacement while it may still run.
        var options = new V1DeleteOptions { Preconditions = new V1Preconditions { Uid = pod.Metadata.Uid } };
        await KubeApi.CallAsync(
            c => api.Client.CoreV1.DeleteNamespacedPodAsync(pod.Name(), api.Namespace, options, cancellationToken: c));
        var grace = TimeSpan.FromSeconds(pod.Spec.TerminationGracePeriodSeconds ?? 0);
        _heals[fault.Id] = async cancel =>
        {
            await TimeProvider.System.PollAsync(Poll, grace + NamedPod.StartTimeout, cancel)
                .UntilAsync(() => IsReplaced() || interruption.IsCancellationRequested);
            return IsReplaced() ? (FaultEvidence)$"Kubernetes started the new Pod {node.Current?.Name()}"
                : throw new NodeControlException($"Kubernetes has not replaced {pod.Name()} yet; see: kubectl get pods --namespace {api.Namespace}");
        };
        var wait = fault.ReadyWaitNanos == 0 ? ""
            : $"; the schedule waits up to {DurationText.Format(fault.ReadyWaitNanos)} until its replacement is Ready";
        return Invariant($"{pod.Name()} is being deleted, with a grace period of {grace.TotalSeconds} s{wait}");

        bool IsReplaced() => node.Current?.Metadata.Uid != pod.Metadata.Uid && node.Start() is not null;
    }

    private async Task<FaultEvidence> KillAsync(PlannedFault fault, UserPod node, V1Pod pod)
    {
        var (answers, errors) = await doors.RunAsync(pod.Name(), node.Container, PodScripts.Kill);
        if (answers.Count == 0)
        {
            throw new NodeControlException("the script in the Pod failed: " + errors);
        }

        _heals[fault.Id] = _ => Task.FromResult<FaultEvidence>("Kubernetes restarts the container");
        return $"SIGKILL to the processes of {pod.Name()}";
    }

    private async Task<FaultEvidence> PauseAsync(PlannedFault fault, UserPod node, V1Pod pod)
    {
        var start = node.Start();
        var held = await HoldAsync(await ShellStream.ExecAsync(api, pod.Name(), node.Container, ["-c", PodScripts.Pause]));
        node.IsPaused = true;
        _heals[fault.Id] = async _ =>
        {
            var answer = await EndAsync(held);
            node.IsPaused = false;
            if (answer is not null)
            {
                return "SIGCONT";
            }

            // A liveness probe is a part of the cluster's reaction, and does not spoil the test.
            return node.Start() != start ? (FaultEvidence)"Kubernetes had restarted the container" : new Refuted(EndedEarly);
        };
        return new Backdated($"SIGSTOP to the processes of {pod.Name()}", TimeSpan.Zero);
    }

    /// <summary>Cuts each link at one end, since Kubernetes cannot remove an ephemeral container from a Pod.</summary>
    private async Task<FaultEvidence> PartitionAsync(PlannedFault fault, int index)
    {
        var target = index == FaultTarget.NoNode ? fault.Target : FaultTarget.Apart(index, nodes.Count);
        var away = index == FaultTarget.NoNode ? target.Away(nodes.Count) : [index];
        List<(string Pod, HeldFault Fault)> cuts = [];
        var begun = Stopwatch.GetTimestamp();
        try
        {
            foreach (var (one, node) in nodes.Index())
            {
                var isAway = away.Contains(one);
                var peers = nodes.Where(
                    (_, other) => target.AreApart(one, other, nodes.Count) && (isAway || !away.Contains(other)));
                if (await CutAsync(fault, node, [.. peers], isAway) is { } cut)
                {
                    begun = cuts.Count == 0 ? Stopwatch.GetTimestamp() : begun;
                    cuts.Add((node.Name, cut));
                }
            }
        }
        catch (Exception e) when (e is KubeException or NodeControlException)
        {
            await Task.WhenAll(cuts.Select(cut => EndAsync(cut.Fault)));
            throw;
        }

        _heals[fault.Id] = async _ =>
        {
            var counters = await Task.WhenAll(cuts.Select(cut => EndAsync(cut.Fault)));
            if (counters.Contains(null))
            {
                return new Refuted(EndedEarly);
            }

            var before = cuts.Sum(cut => BlackholeRoutes.UnroutedIn(cut.Fault.Answer));
            return BlackholeRoutes.Removed(counters.Sum(after => BlackholeRoutes.UnroutedIn(after!)) - before);
        };
        return new Backdated("blackhole routes in " + string.Join(", ", cuts.Select(cut => cut.Pod)), Stopwatch.GetElapsedTime(begun));
    }

    /// <param name="isAway">True to cut the node off from the coordinators and all servers that it uses too.</param>
    /// <returns>Null if the node has no link to cut.</returns>
    private async Task<HeldFault?> CutAsync(PlannedFault fault, UserPod node, List<UserPod> peers, bool isAway)
    {
        if (peers.Count == 0 && !isAway)
        {
            return null;
        }

        var pod = Running(node);
        var addresses = peers.Concat(isAway ? coordinators : []).SelectMany(each => each.Addresses).ToList();
        if (isAway)
        {
            addresses.AddRange(await helper.ServersOfAsync(pod.Name(), node.Container));
        }

        var script = PodScripts.Partition(fault.Id, [.. addresses.Except(node.Addresses)]);
        return await HoldAsync(await helper.StartAsync(pod.Name(), script));
    }

    private async Task<HeldFault> HoldAsync(ShellStream shell)
    {
        var held = await HeldFault.BeginAsync(shell);
        _held[held] = true;
        return held;
    }

    /// <inheritdoc cref="HeldFault.EndAsync"/>
    private async Task<string?> EndAsync(HeldFault held)
    {
        if (!_held.TryRemove(held, out _))
        {
            return null;
        }

        using (held)
        {
            return await held.EndAsync();
        }
    }
}
