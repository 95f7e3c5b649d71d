using StackExchange.Redis;

namespace Testbed.Clients.Resp;

/// <summary>
/// Writes that count as done when so many replicas have them. Those that come while others are under way go
/// together, with one WAIT behind them: it speaks for all earlier writes of its connection. What it
/// promises is little: Redis may still choose a replica without the write for the next primary.
/// </summary>
internal sealed class ReplicatedWrites(IDatabase database, int replicas)
{
    /// <summary>
    /// Less than the second that the library gives nodes to answer its own questions, which stand behind a
    /// WAIT: it leaves out a node that does not.
    /// </summary>
    private const int WaitMillis = 500;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(2 * WaitMillis);

    private readonly Lock _lock = new();
    private Round _next = new();
    private bool _isSending;

    /// <summary>
    /// Whether the write was done, and whether enough replicas have it. Throws what the write itself throws.
    /// </summary>
    public async Task<(bool IsDone, bool IsReplicated)> WriteAsync(Func<IDatabaseAsync, Task<bool>> write)
    {
        Task<bool>? done = null;
        Round round;
        var isFirst = false;
        lock (_lock)
        {
            round = _next;
            round.Writes.Add(batch => done = BeginAsync(write, batch));
            if (!_isSending)
            {
                _isSending = isFirst = true;
            }
        }

        if (isFirst)
        {
            // A batch is written by whoever sends it, and may have to wait for the connection.
            _ = Task.Run(() => SendAllAsync());
        }

        var holders = await round.Holders.Task.ConfigureAwait(false);
        return (await done!.ConfigureAwait(false), holders >= replicas);
    }

    /// <summary>What the library throws at once is the affair of this write alone.</summary>
    private static async Task<bool> BeginAsync(Func<IDatabaseAsync, Task<bool>> write, IBatch batch) =>
        await write(batch).ConfigureAwait(false);

    private async Task SendAllAsync()
    {
        while (true)
        {
            Round round;
            lock (_lock)
            {
                if (_next.Writes.Count == 0)
                {
                    _isSending = false;
                    return;
                }

                round = _next;
                _next = new Round();
            }

            try
            {
                round.Holders.SetResult(await SendAsync(round).ConfigureAwait(false));
            }
            catch (Exception odd) when (odd is not OutOfMemoryException)
            {
                // While it moves to another primary the library throws what it does not document. The next
                // writes must not wait for ever.
                round.Holders.SetException(odd);
            }
        }
    }

    /// <summary>
    /// Sends a round; returns how many replicas have it, 0 when nobody knows. Whatever is wrong with the
    /// WAIT says nothing about the writes before it.
    /// </summary>
    private async Task<long> SendAsync(Round round)
    {
        var batch = database.CreateBatch();
        foreach (var write in round.Writes)
        {
            write(batch);
        }

        var wait = batch.ExecuteAsync("WAIT", [replicas, WaitMillis], CommandFlags.DemandMaster);
        try
        {
            batch.Execute();

            // A primary that stands still answers nothing, and another may have taken its place.
            return (long)await wait.WaitAsync(AnswerTimeout).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is TimeoutException or OperationCanceledException
            || RespFault.Of(failed) is not null)
        {
            return 0;
        }
    }

    private sealed class Round
    {
        public List<Action<IBatch>> Writes { get; } = [];

        public TaskCompletionSource<long> Holders { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
