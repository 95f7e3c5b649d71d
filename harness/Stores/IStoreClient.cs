namespace Testbed.Harness;

/// <summary>
/// A client for your store. Methods are called concurrently from any thread. A call that returns must have taken
/// effect. Throw <see cref="OperationFailedException"/> if the operation definitely did not take effect and never will.
/// After any other exception or a timeout, the outcome of a write is unknown. The client is disposed after the run if
/// it implements <see cref="IAsyncDisposable"/> or <see cref="IDisposable"/>.
/// </summary>
public interface IStoreClient
{
    /// <summary>Returns the value of a key, or null if the key is absent.</summary>
    Task<byte[]?> ReadAsync(string key, CancellationToken cancel);

    /// <summary>Sets the value of a key.</summary>
    Task WriteAsync(string key, byte[] value, CancellationToken cancel);

    /// <summary>Removes a key if it exists. Required only for workloads with deletes.</summary>
    Task DeleteAsync(string key, CancellationToken cancel) =>
        throw new OperationFailedException("the client does not implement DeleteAsync");

    /// <summary>
    /// Writes the value if the key currently holds <paramref name="expected"/>, where null means absent. Returns false
    /// if the comparison fails. Required only for workloads with compare-and-set.
    /// </summary>
    Task<bool> CompareAndSetAsync(string key, byte[]? expected, byte[] value, CancellationToken cancel) =>
        throw new OperationFailedException("the client does not implement CompareAndSetAsync");
}

/// <summary>
/// Implement this on an <see cref="IStoreClient"/> to enable replica comparison. Ordinary reads are not enough, because
/// the leader may serve all of them.
/// </summary>
public interface ILocalReader
{
    /// <summary>
    /// Reads the key from the one node that this client is connected to. The value may be stale. Returns null if that
    /// node does not have the key.
    /// </summary>
    Task<byte[]?> ReadLocalAsync(string key, CancellationToken cancel);
}

/// <summary>
/// Thrown by an <see cref="IStoreClient"/> to indicate that the operation did not take effect and never will.
/// </summary>
/// <param name="message">The reason. Failures with the same message are counted together.</param>
public sealed class OperationFailedException(string message) : Exception(message);
