using System.Collections.Concurrent;
using System.Diagnostics;
using Testbed.Faults;
using Testbed.Harness.Machine.Processes;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Limits a node's CPU share by alternating SIGSTOP and SIGCONT, which works for any program. Each node gets a
/// dedicated thread, so a busy thread pool cannot affect the timing.
/// </summary>
internal sealed class Starving(Cluster cluster)
{
    private const double TurnMillis = 100;

    // The number of stop/continue cycles over which the actual share is measured.
    private const int Enough = 10;

    private readonly ConcurrentDictionary<int, (ManualResetEventSlim End, Task<string> Over)> _starved = new();

    public FaultProvider Provider => new(
        FaultKinds.Starve, BeginAsync, (_, node, _) => EndAsync(node));

    private async Task<FaultEvidence> BeginAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        if (cluster[node] is not { State: NodeState.Up, Running: NodeProcess process })
        {
            throw new NodeControlException($"{cluster[node].Name} is not running");
        }

        var share = fault[FaultKinds.ShareLeft];
        var turn = TimeSpan.FromMilliseconds(TurnMillis);
        var sampledTurns = (int)(fault.EvidenceTimeout(Enough * turn, minimum: turn) / turn);
        var end = new ManualResetEventSlim(initialState: false, spinCount: 0);
        var seen = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _starved[node] = (end, Task.Factory.StartNew(
            () => TakeTurns(process, share, sampledTurns, end, seen), CancellationToken.None,
            TaskCreationOptions.LongRunning, TaskScheduler.Default));
        if (await seen.Task.WaitAsync(cancel) is { } ran)
        {
            return ran + FormattableString.Invariant($" (requested: {100 * share:0.#} %)");
        }

        await EndAsync(node);
        throw new NodeControlException($"{process.Name} did not stop running after SIGSTOP");
    }

    private async Task<FaultEvidence> EndAsync(int node)
    {
        if (!_starved.TryRemove(node, out var turns))
        {
            return "CPU starvation had already ended";
        }

        turns.End.Set();
        return await turns.Over;
    }

    /// <summary>
    /// Stops and continues the process until the fault ends or the process exits. After the sampled cycles, completes
    /// <c>seen</c> with the measured share, or with null if the process never stopped.
    /// </summary>
    private static string TakeTurns(
        NodeProcess process, double share, int sampledTurns, ManualResetEventSlim end,
        TaskCompletionSource<string?> seen)
    {
        var (ran, stood, hasStood) = (0.0, 0.0, false);
        for (var turn = 1; !end.IsSet && process.TrySend(UnixSignal.Stop); turn++)
        {
            // Adjust the length of each pause to compensate for oversleeping in earlier cycles.
            stood += Pass(Math.Clamp(((ran + (share * TurnMillis)) * (1 - share) / share) - stood, 1, 2 * TurnMillis));

            // If the OS does not report process states, assume that the signal worked.
            hasStood |= process.States is var states && (states.Length == 0 || states.Contains('T'));
            ran += process.TrySend(UnixSignal.Continue) ? Pass(share * TurnMillis) : 0;
            _ = turn == sampledTurns && seen.TrySetResult(hasStood ? Ran() : null);
        }

        _ = seen.TrySetResult(hasStood ? Ran() : null);
        return (process.TrySend(UnixSignal.Continue) ? $"{new Signalled("SIGCONT", process.States, "")}" : "the process has exited")
            + $"; {Ran()}";

        string Ran() =>
            FormattableString.Invariant($"it ran {100 * ran / Math.Max(1, ran + stood):F1} % of {(ran + stood) / 1e3:F1} s");

        double Pass(double millis)
        {
            var begun = Stopwatch.GetTimestamp();
            end.Wait(TimeSpan.FromMilliseconds(millis));
            return Stopwatch.GetElapsedTime(begun).TotalMilliseconds;
        }
    }
}
