namespace Testbed.Harness.Runs.Persistent;

/// <summary>
/// Serializes the commands that modify a long-lived cluster. Concurrent updates to the state file could lose track of a
/// process.
/// </summary>
internal static class StateLock
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(25);

    /// <summary>
    /// Acquires the lock, which is released at the latest when the process exits. Returns null if the lock file cannot
    /// be created; writing the state then fails too, and reports the error.
    /// </summary>
    public static async Task<IDisposable?> AcquireAsync(string statePath, TimeProvider time, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(statePath) ?? ".");
                return File.OpenHandle(
                    statePath + ".lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None,
                    FileOptions.DeleteOnClose);
            }
            catch (IOException e) when (e.HResult == HeldByAnother)
            {
                await Task.Delay(Poll, time, cancel);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// The error code that means another process holds the lock: ERROR_SHARING_VIOLATION on Windows, EWOULDBLOCK from
    /// flock(2) elsewhere.
    /// </summary>
    private static int HeldByAnother =>
        OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : OperatingSystem.IsLinux() ? 11 : 35;
}
