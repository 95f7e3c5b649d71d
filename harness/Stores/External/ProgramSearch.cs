using System.Text.RegularExpressions;

namespace Testbed.Harness.Stores.External;

/// <summary>Finds programs on the PATH and in the directories where packages usually install servers.</summary>
internal static class ProgramSearch
{
    private static readonly string[] Further =
        OperatingSystem.IsWindows() ? [] : ["/usr/local/sbin", "/usr/sbin", "/usr/local/bin", "/usr/bin"];

    /// <summary>Returns the full path of a program, or null if it is not found.</summary>
    /// <param name="program">A name, or a path.</param>
    /// <param name="directory">The base directory for relative paths.</param>
    /// <param name="server">A program whose directory is searched first, unless it is already a standard search
    /// directory.</param>
    /// <param name="more">Directories to search last. They may contain a <c>*</c> wildcard.</param>
    public static string? Find(string program, string directory, string server = "", IEnumerable<string>? more = null)
    {
        if (program.Contains('/', StringComparison.Ordinal) || Path.IsPathRooted(program))
        {
            return Runnable(Path.GetFullPath(program, directory));
        }

        string[] usual =
        [
            .. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator), .. Further,
            Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dotnet", "tools"),
        ];
        return new[] { Path.GetDirectoryName(server) ?? "" }.Except(usual).Concat(usual).Where(Path.IsPathRooted)
            .Concat((more ?? []).SelectMany(pattern => Matching(Path.GetFullPath(pattern, directory))))
            .Select(place => Runnable(Path.Combine(place, program)))
            .FirstOrDefault(found => found is not null);
    }

    /// <summary>Expands wildcards in a directory path, highest version first (16 before 9.6).</summary>
    private static IEnumerable<string> Matching(string pattern) => !pattern.Contains('*', StringComparison.Ordinal)
        ? [pattern]
        : Matching(Path.GetDirectoryName(pattern)!).Where(Directory.Exists).SelectMany(parent => Directory
            .EnumerateDirectories(parent, Path.GetFileName(pattern), new EnumerationOptions())
            .OrderByDescending(path => Regex.Replace(path, @"\d+", n => n.Value.PadLeft(9, '0')), StringComparer.Ordinal));

    private static string? Runnable(string path)
    {
        const UnixFileMode Execute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        if (OperatingSystem.IsWindows())
        {
            return new[] { path, path + ".exe", path + ".cmd" }.FirstOrDefault(File.Exists);
        }

        try
        {
            return File.Exists(path) && (File.GetUnixFileMode(path) & Execute) != 0 ? path : null;
        }
        catch (IOException)
        {
            // The path is a link to a program that has been removed.
            return null;
        }
    }
}
