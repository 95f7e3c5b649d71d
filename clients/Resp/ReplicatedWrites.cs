using System.Globalization;
using System.Text;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>
/// Uses WAIT to check that enough replicas have received a connection's writes. WAIT covers all earlier writes on the
/// connection, so writes sent during one WAIT share the next. The guarantee is weak: Redis may still promote a replica
/// that lacks the write.
/// </summary>
internal sealed class ReplicatedWrites(RespConnection connection, int replicas)
{
    private const int WaitMillis = 500;

    private readonly ReadOnlyMemory<byte>[] _wait = ["WAIT"u8.ToArray(), Digits(replicas), Digits(WaitMillis)];

    private readonly Lock _lock = new();
    private TaskCompletionSource<bool>? _next;
    private bool _isWaiting;

    public RespConnection Connection => connection;

    /// <summary>
    /// Returns true if enough replicas have confirmed all writes sent so far, and false if not or unknown.
    /// </summary>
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
            // Use a client-side timeout too, because a frozen primary never replies and may have been replaced.
            var call = connection.Send(connection.Time.After(2 * WaitMillis), isAsked: false, _wait);
            var delivery = await call.Task;
            round.SetResult(delivery == Delivery.Answered && call.Reply.Number >= replicas);
        }
    }

    private static byte[] Digits(int number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    private TaskCompletionSource<bool>? TakeRound()
    {
        lock (_lock)
        {
            (var round, _next, _isWaiting) = (_next, null, _next is not null);
            return round;
        }
    }
}
