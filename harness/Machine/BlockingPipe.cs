namespace Testbed.Harness.Machine;

/// <summary>
/// Reads the output of another process on a dedicated thread. On Windows these pipes are synchronous, so each
/// "asynchronous" read would block a thread pool thread (dotnet/runtime#81896), and a few nodes would be enough to
/// starve the pool.
/// </summary>
internal static class BlockingPipe
{
    public static Task CopyAsync(Stream pipe, Stream target) => Task.Factory.StartNew(
        () => pipe.CopyTo(target), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task<int> ReadAsync(StreamReader pipe, char[] buffer, CancellationToken cancel) =>
        OperatingSystem.IsWindows()
            ? Task.Factory.StartNew(
                () => pipe.Read(buffer), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            : pipe.ReadAsync(buffer, cancel).AsTask();
}
