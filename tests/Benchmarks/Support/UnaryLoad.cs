using Google.Protobuf;

namespace Testbed.Benchmarks.Support;

/// <summary>Unary puts and gets of keys that are there already, by any number of callers.</summary>
internal sealed class UnaryLoad(int records, byte[] value, CancellationToken cancel)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly ByteString[] _keys =
        [.. Enumerable.Range(0, records).Select(i => ByteString.CopyFrom(BenchmarkData.Key(i)))];

    private readonly ByteString _value = ByteString.CopyFrom(value);

    /// <summary>Runs a closed loop.</summary>
    public Task<CallerResult> RunAsync(
        IReadOnlyList<KvCalls> connections, int callers, bool isPut, TimeSpan duration) =>
        CallerLoop.RunAsync(connections, callers, duration, isPut ? PutAsync : GetAsync, cancel);

    private Task PutAsync(KvCalls calls, int caller, long count) =>
        calls.PutAsync(Key(caller, count), _value, CallTimeout, cancel);

    private async Task GetAsync(KvCalls calls, int caller, long count)
    {
        var bytes = await calls.GetAsync(Key(caller, count), CallTimeout, cancel);
        if (bytes != _value.Length)
        {
            throw new InvalidDataException($"a get returned {bytes} bytes where {_value.Length} were put");
        }
    }

    // As ClosedLoopKeys: strides that are prime to the number of keys keep the callers apart for long.
    private ByteString Key(int caller, long count) => _keys[((caller * 7919L) + (count * 31)) % _keys.Length];
}
