using System.Globalization;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>
/// Tells whether so many replicas have the writes of a connection. Those that come while a WAIT is under way share
/// the next: it speaks for all earlier writes of its connection. What it promises is little: Redis may still choose
/// a replica without the write for the next primary.
/// </summary>
internal sealed class ReplicatedWrites(RespConnection connection, int replicas)
{
    private const int WaitMillis = 500;

    private readonly string[] _wait =
        ["WAIT", replicas.ToString(CultureInfo.InvariantCulture), WaitMillis.ToString(CultureInfo.InvariantCulture)];

    private readonly Lock _lock = new();
    private TaskCompletionSource<bool>? _next;
    private bool _isWaiting;

    public RespConnection Connection => connection;

    /// <summary>Whether enough replicas have all that was sent so far; false also when nobody knows.</summary>
    public Task<bool> AreReplicatedAsync()
    {
        TaskCompletionSource<bool> round;
        bool isFirst;
        lock (_lock)
        {
            (round, isFirst, _isWaiting) = (_next ??= new(), !_isWaiting, true);
        }

        if (isFirst)
        {
            _ = WaitForAllAsync();
        }

        return round.Task;
    }

    private async Task WaitForAllAsync()
    {
        while (TakeRound() is { } round)
        {
            // A primary that stands still answers nothing, and another may have taken its place.
            var holders = await connection.AskAsync(PendingCall.After(2 * WaitMillis), _wait).ConfigureAwait(false);
            round.SetResult(holders?.Number >= replicas);
        }
    }

    private TaskCompletionSource<bool>? TakeRound()
    {
        lock (_lock)
        {
            (var round, _next, _isWaiting) = (_next, null, _next is not null);
            return round;
        }
    }
}
