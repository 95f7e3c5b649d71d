using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>Leaves nodes a share of a CPU, whatever program they run.</summary>
internal sealed class Starving(Cluster cluster)
{
    // So many turns show what becomes of the share on this machine.
    private const int Enough = 10;
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<int, ProcessTurns> _starved = new();

    public FaultProvider Provider => new(
        FaultKinds.Starve, (fault, node, cancel) => BeginAsync(node, fault[FaultKinds.ShareLeft], cancel),
        (_, node, _) => EndAsync(node));

    private async Task<FaultEvidence> BeginAsync(int node, double share, CancellationToken cancel)
    {
        if (OperatingSystem.IsWindows()
            || cluster[node] is not { State: NodeState.Up, Running: NodeProcess process })
        {
            throw new NodeControlException(OperatingSystem.IsWindows()
                ? "starving a node is not supported on Windows" : $"{cluster[node].Name} is not running");
        }

        var turns = new ProcessTurns(process, share);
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

    private async Task<FaultEvidence> EndAsync(int node)
    {
        if (!_starved.TryRemove(node, out var turns))
        {
            return "it was not starved any more";
        }

        await turns.EndAsync().ConfigureAwait(false);
        return (turns.Node.Ended is null ? $"{new Signalled("SIGCONT", turns.Node.States, "")}" : "the process is gone")
            + $"; {turns}";
    }
}
