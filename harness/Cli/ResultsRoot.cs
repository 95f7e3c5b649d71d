using System.Runtime.InteropServices;

namespace Testbed.Harness.Cli;

/// <summary>Where runs are kept.</summary>
internal static class ResultsRoot
{
    private const int MayWriteAndEnter = 3;

    /// <summary>
    /// The directory given, or results/runs of the repository the current directory lies in, or of the current
    /// directory.
    /// </summary>
    public static string Resolve(string? given, string currentDirectory) => given is not null
        ? Path.GetFullPath(given, currentDirectory)
        : Path.Combine(OwnRepository.Above(currentDirectory) ?? currentDirectory, "results", "runs");

    /// <summary>The directory given, or else the one that a variable names for all commands.</summary>
    public static string Resolve(string? given, CliContext context) => Resolve(
        given ?? (context.Variables.GetValueOrDefault("TESTBED_RESULTS") is { Length: > 0 } named ? named : null),
        context.DirectoryPath);

    /// <summary>
    /// Throws <see cref="UsageException"/> when the directory cannot be written, as far as that shows without
    /// writing.
    /// </summary>
    public static void RequireReachable(string root, string what = "the results directory")
    {
        var there = root;
        while (!Path.Exists(there) && Path.GetDirectoryName(there) is { Length: > 0 } parent)
        {
            there = parent;
        }

        var why = File.Exists(there) ? "is a file"
            : !OperatingSystem.IsWindows() && Access(there, MayWriteAndEnter) != 0 ? "is not writable"
            : null;
        if (why is not null)
        {
            throw new UsageException($"cannot write to {what} {root}: {there} {why}");
        }
    }

    /// <summary>
    /// Makes the directory and proves that it can be written; throws <see cref="UsageException"/> otherwise.
    /// </summary>
    public static void RequireWritable(string root)
    {
        RequireReachable(root);
        var probe = Path.Combine(root, $".write-test-{Environment.ProcessId}");
        try
        {
            Directory.CreateDirectory(root);
            File.WriteAllText(probe, "");
            File.Delete(probe);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException(
                $"cannot write to the results directory {root}: {e.Message.ReplaceLineEndings(" ")}");
        }
    }

    [DllImport("libc", EntryPoint = "access", SetLastError = true)]
    private static extern int Access([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);
}
