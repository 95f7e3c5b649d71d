namespace Testbed.Clients.Http;

/// <summary>Checks whether a given node is the leader.</summary>
public interface ILeaderProbe : IDisposable
{
    /// <summary>
    /// Returns true if the node is the leader. Returns false if it is not, or does not respond in time.
    /// </summary>
    Task<bool> LeadsAsync(int node);
}

/// <summary>
/// Caches the leader until a write to it fails. All writes share one search, so an election costs a few probes instead
/// of one per write. Thread-safe.
/// </summary>
internal sealed class LeaderSearch(ILeaderProbe probe, int nodes, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly bool[] _isAsked = new bool[nodes];
    private TaskCompletionSource<int> _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int? _leader;

    /// <summary>Returns the leader, or null if none was found before the deadline.</summary>
    public async Task<int?> FindAsync(CancellationToken deadline)
    {
        while (!deadline.IsCancellationRequested)
        {
            var found = Search();
            await ((Task)found.WaitAsync(Pause, time, deadline)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (found.IsCompleted)
            {
                return await found;
            }
        }

        return null;
    }

    public void Doubt(int node)
    {
        lock (_lock)
        {
            if (_leader == node)
            {
                _leader = null;
                _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    /// <summary>Probes each node independently, so that an unresponsive node does not prolong the downtime.</summary>
    private Task<int> Search()
    {
        lock (_lock)
        {
            foreach (var node in Enumerable.Range(0, nodes).Where(node => _leader is null && !_isAsked[node]))
            {
                _isAsked[node] = true;
                _ = Task.Run(() => AskAsync(node));
            }

            return _found.Task;
        }
    }

    private async Task AskAsync(int node)
    {
        var leads = await probe.LeadsAsync(node);
        if (!leads)
        {
            await Task.Delay(Pause, time);
        }

        lock (_lock)
        {
            _isAsked[node] = false;
            if (leads && _found.TrySetResult(node))
            {
                _leader = node;
            }
        }
    }
}
