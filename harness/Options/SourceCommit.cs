using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Options;

/// <summary>Looks up the git commits of the harness and of the store under test.</summary>
internal static class SourceCommit
{
    private static readonly TimeSpan GitTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The version of this harness, followed by <c>+</c> and its commit if the build recorded that.</summary>
    public static string Version =>
        typeof(SourceCommit).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion ?? "unknown";

    /// <summary>The commit that this harness was built from, or null if the build did not record it.</summary>
    public static string? BuiltFrom => Version.Split('+') is [_, var commit, ..] ? commit : null;

    /// <summary>
    /// Returns the harness's commit. Queries only Testbed's own repository, since the harness may be installed inside
    /// an unrelated one.
    /// </summary>
    public static (string Commit, bool Dirty) OfHarness(string? builtFrom) =>
        OwnRepository.Above(AppContext.BaseDirectory) is { } root
            ? (builtFrom ?? Git(root, "rev-parse HEAD") ?? "unknown", Git(root, "status --porcelain") is not null)
            : (builtFrom ?? "unknown", false);

    /// <summary>
    /// Returns the git commit of an external store. Looks for a repository around the store's program, then its store
    /// description file, then the working directory. Testbed's own repository is skipped.
    /// </summary>
    public static string? OfStore(string? description, string workingDirectory, string? program = null)
    {
        foreach (var directory in new[] { program, description }.Select(Path.GetDirectoryName).Append(workingDirectory))
        {
            if (Directory.Exists(directory) && OwnRepository.Above(directory) is null
                && Git(directory, "rev-parse HEAD") is { } commit)
            {
                // Ignore untracked files, which are often just results and trend files.
                var isChanged = Git(directory, "status --porcelain --untracked-files=no") is not null;
                return isChanged ? commit + ".changed" : commit;
            }
        }

        return null;
    }

    /// <summary>Runs git and returns its output, or null if it failed or printed nothing.</summary>
    private static string? Git(string directory, string arguments)
    {
        try
        {
            using var git = Process.Start(new ProcessStartInfo("git", "--no-optional-locks " + arguments)
            {
                WorkingDirectory = directory,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            var output = git.StandardOutput.ReadToEndAsync();
            if (!git.WaitForExit(GitTimeout))
            {
                git.Kill();
                return null;
            }

            return git.ExitCode == 0 && output.GetAwaiter().GetResult().Trim() is { Length: > 0 } text
                ? text : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
