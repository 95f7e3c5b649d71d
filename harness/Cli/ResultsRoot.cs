using System.Runtime.InteropServices;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Cli;

/// <summary>Locates and validates the directory where runs are stored.</summary>
internal static class ResultsRoot
{
    private const int MayWriteAndEnter = 3;

    /// <summary>
    /// Returns the given directory. The default is results/runs under the enclosing Testbed repository, or under the
    /// current directory if there is none.
    /// </summary>
    public static string Resolve(string? given, string currentDirectory) => given is not null
        ? Path.GetFullPath(given, currentDirectory)
        : Path.Combine(OwnRepository.Above(currentDirectory) ?? currentDirectory, "results", "runs");

    /// <summary>Returns the given directory, falling back to <c>TESTBED_RESULTS</c> and then to the default.</summary>
    public static string Resolve(string? given, CliContext context) => Resolve(
        given ?? (context.Variables.GetValueOrDefault("TESTBED_RESULTS") is { Length: > 0 } named ? named : null),
        context.DirectoryPath);

    /// <summary>
    /// Throws <see cref="UsageException"/> if the directory appears not to be writable. Writes nothing.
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

    /// <summary>Creates the directory and writes a test file. Throws <see cref="UsageException"/> on failure.</summary>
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
