namespace Testbed.Client;

/// <summary>
/// A thread-safe client for a key-value store, built-in or external. Its options limit the number of outstanding
/// operations. Further operations fail immediately with "client full".
/// </summary>
public interface IKvClient : IAsyncDisposable
{
    /// <summary>
    /// The error that made the client unusable, such as an internal bug, or null while it works. Operations still
    /// complete after such an error.
    /// </summary>
    string? Fault => null;

    /// <summary>Begins an operation; never blocks.</summary>
    void Submit(KvOperation operation);

    /// <summary>
    /// Returns the client's counters, such as round trips, retries and bytes sent, keyed by stable names.
    /// </summary>
    IReadOnlyDictionary<string, long> Counters();

    /// <summary>
    /// Warms up generic code paths that run only during faults, without contacting the store. Returns the types that
    /// handle failures, so that the caller can JIT-compile them in advance.
    /// </summary>
    IEnumerable<Type> PrepareForFaults() => [GetType()];
}
