namespace Testbed.Clients.Http;

/// <summary>Asks single nodes whether they lead.</summary>
public interface ILeaderProbe : IDisposable
{
    /// <summary>False also for a node that does not answer in time.</summary>
    Task<bool> LeadsAsync(int node);
}

/// <summary>
/// Remembers the leader until a write fails there. All writes share one search, so an election costs a few probes and
/// not one for each write. From any thread.
/// </summary>
internal sealed class LeaderSearch(ILeaderProbe probe, int nodes)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly bool[] _isAsked = new bool[nodes];
    private TaskCompletionSource<int> _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int? _leader;

    /// <summary>Null: no node led before the deadline.</summary>
    public async Task<int?> FindAsync(CancellationToken deadline)
    {
        while (!deadline.IsCancellationRequested)
        {
            var found = Search();
            await ((Task)found.WaitAsync(Pause, deadline)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (found.IsCompleted)
            {
                return await found.ConfigureAwait(false);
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

    /// <summary>Each node is asked at its own pace, so that a silent one does not prolong the downtime.</summary>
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
        var leads = await probe.LeadsAsync(node).ConfigureAwait(false);
        if (!leads)
        {
            await Task.Delay(Pause).ConfigureAwait(false);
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
