using Testbed.Operations;

namespace Testbed.Client;

/// <summary>
/// Awaitable operations for commands and tests. Load generators use <see cref="IKvClient.Submit"/>, which does not
/// allocate.
/// </summary>
public static class KvClientExtensions
{
    public static Task<KvResult> GetAsync(this IKvClient client, ReadOnlyMemory<byte> key,
        TimeSpan? timeout = null) =>
        Start(client, RequestKind.Get, key, default, 0, timeout);

    /// <summary>Reads a key with <see cref="KvOperation.ReadsReplica"/> set.</summary>
    public static Task<KvResult> ReadReplicaAsync(this IKvClient client, ReadOnlyMemory<byte> key, TimeSpan timeout) =>
        Submit(client, new AwaitedOperation { Key = key, ReadsReplica = true }, timeout);

    public static Task<KvResult> PutAsync(this IKvClient client, ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value, TimeSpan? timeout = null) =>
        Start(client, RequestKind.Put, key, value, 0, timeout);

    public static Task<KvResult> DeleteAsync(this IKvClient client, ReadOnlyMemory<byte> key,
        TimeSpan? timeout = null) =>
        Start(client, RequestKind.Delete, key, default, 0, timeout);

    /// <summary>Writes one key if it holds <paramref name="expected"/>. Raft only.</summary>
    public static Task<KvResult> CompareAndSetAsync(this IKvClient client, ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> value, TimeSpan? timeout = null) =>
        Submit(client, new AwaitedOperation
        {
            Kind = RequestKind.CompareAndSet,
            Key = key,
            Value = value,
            ExpectsValue = true,
            Expected = expected,
        }, timeout);

    /// <summary>Writes one key if it is absent. Raft only.</summary>
    public static Task<KvResult> PutIfAbsentAsync(this IKvClient client, ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value, TimeSpan? timeout = null) =>
        Start(client, RequestKind.CompareAndSet, key, value, 0, timeout);

    /// <summary>
    /// Reads up to <paramref name="limit"/> keys in byte order, starting at <paramref name="start"/>.
    /// </summary>
    public static Task<KvResult> ScanAsync(this IKvClient client, ReadOnlyMemory<byte> start, int limit,
        TimeSpan? timeout = null) =>
        Start(client, RequestKind.Scan, start, default, limit, timeout);

    /// <summary>Runs a transaction. The result contains only its outcome, not the values read.</summary>
    public static Task<KvResult> TransactAsync(
        this IKvClient client, IReadOnlyList<ListStep> steps, TimeSpan? timeout = null) =>
        Submit(client, new AwaitedOperation { Kind = RequestKind.Transaction, Steps = steps }, timeout);

    private static Task<KvResult> Start(IKvClient client, RequestKind kind, ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value, int scanLimit, TimeSpan? timeout) =>
        Submit(client, new AwaitedOperation
        {
            Kind = kind,
            Key = key,
            Value = value,
            ScanLimit = scanLimit,
        }, timeout);

    private static Task<KvResult> Submit(IKvClient client, AwaitedOperation operation, TimeSpan? timeout)
    {
        ArgumentNullException.ThrowIfNull(client);
        if (timeout is { } limit)
        {
            operation.TimeoutMicros = Math.Max(1, (long)limit.TotalMicroseconds);
        }

        client.Submit(operation);
        return operation.Task;
    }

    private sealed class AwaitedOperation : KvOperation
    {
        // Run continuations asynchronously, so that awaiting code cannot block the client's event loop.
        private readonly TaskCompletionSource<KvResult> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<KvResult> Task => _completion.Task;

        protected internal override void OnCompleted() =>
            _completion.TrySetResult(new KvResult(Outcome, Result, Entries, Reason, Rounds, Degraded, Node)
            {
                MayBeForwarded = MayBeForwarded,
            });
    }
}
