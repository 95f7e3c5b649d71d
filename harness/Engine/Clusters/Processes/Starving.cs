using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>Leaves nodes a share of a processor, whatever program they run.</summary>
internal sealed class Starving(Func<int, NodeProcess> nodes)
{
    // So many turns show what becomes of the share on this machine.
    private const int Enough = 10;
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<int, ProcessTurns> _starved = new();

    /// <summary>The means of a cluster of processes.</summary>
    public FaultMeans Means => new(
        FaultKinds.Starve, (fault, node, cancel) => BeginAsync(node, fault[FaultKinds.ShareLeft], cancel),
        (_, node, _) => EndAsync(node));

    private async Task<string> BeginAsync(int node, double share, CancellationToken cancel)
    {
        var process = nodes(node);
        if (OperatingSystem.IsWindows() || process is not { State: NodeState.Up, StartToken: { } token })
        {
            throw new NodeControlException(OperatingSystem.IsWindows()
                ? "starving a node is not supported on Windows" : $"{process.Name} is not running");
        }

        var turns = new ProcessTurns(process.Pid, token, share);
        _starved[node] = turns;
        while (turns.Count < Enough && !turns.IsOver)
        {
            await Task.Delay(s_poll, cancel).ConfigureAwait(false);
        }

        if (turns.HasStood)
        {
            return turns + FormattableString.Invariant($" (asked for: {100 * share:0.#} %)");
        }

        await EndAsync(node).ConfigureAwait(false);
        throw new NodeControlException($"{process.Name} did not stand still after SIGSTOP");
    }

    private async Task<string> EndAsync(int node)
    {
        if (!_starved.TryRemove(node, out var turns))
        {
            return "it was not starved any more";
        }

        await turns.EndAsync().ConfigureAwait(false);
        return (!turns.IsAlive ? "the process is gone"
            : turns.State is { } state ? $"process state {state}" : "SIGCONT sent") + $"; {turns}";
    }
}
