namespace Testbed.Harness.Systems.External;

/// <summary>Finds programs as a shell would, and where packages put those of servers.</summary>
internal static class ProgramSearch
{
    private static readonly string[] Further =
        OperatingSystem.IsWindows() ? [] : ["/usr/local/sbin", "/usr/sbin", "/usr/local/bin", "/usr/bin"];

    /// <summary>The whole path of a program; null when there is none.</summary>
    /// <param name="program">A name, or a path.</param>
    /// <param name="directory">Where paths begin; also what {here} stands for.</param>
    public static string? Find(string program, string directory)
    {
        program = program.Replace("{here}", directory, StringComparison.Ordinal);
        if (program.Contains('/', StringComparison.Ordinal) || Path.IsPathRooted(program))
        {
            return Runnable(Path.GetFullPath(program, directory));
        }

        var tools = Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dotnet", "tools");
        return (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Where(Path.IsPathRooted).Concat(Further).Append(tools)
            .Select(place => Runnable(Path.Combine(place, program)))
            .FirstOrDefault(found => found is not null);
    }

    /// <summary>A command with its program's whole path, where there is one.</summary>
    public static IReadOnlyList<string> Command(IReadOnlyList<string> words, string directory) =>
        [Find(words[0], directory) ?? words[0], .. words.Skip(1)];

    private static string? Runnable(string path) =>
        OperatingSystem.IsWindows()
            ? new[] { path, path + ".exe", path + ".cmd" }.FirstOrDefault(File.Exists)
            : File.Exists(path) && (File.GetUnixFileMode(path)
                & (UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute)) != 0
                ? path : null;
}
