using Testbed.Harness;

namespace StoreTests;

/// <summary>A store in a dictionary, with a cache before it.</summary>
/// <param name="invalidates">False plants a bug: a write leaves the old value in the cache.</param>
public sealed class CachingClient(bool invalidates) : IStoreClient
{
    private readonly Dictionary<string, byte[]> _data = [];
    private readonly Dictionary<string, byte[]?> _cache = [];
    private readonly Lock _lock = new();

    public Task<byte[]?> ReadAsync(string key, CancellationToken cancel)
    {
        lock (_lock)
        {
            _cache.TryAdd(key, _data.GetValueOrDefault(key));
            return Task.FromResult(_cache[key]);
        }
    }

    public Task WriteAsync(string key, byte[] value, CancellationToken cancel)
    {
        lock (_lock)
        {
            _data[key] = value;
            if (invalidates)
            {
                _cache.Remove(key);
            }

            return Task.CompletedTask;
        }
    }
}
