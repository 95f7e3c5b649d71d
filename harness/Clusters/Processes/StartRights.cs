using System.Security.Cryptography;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Makes a bundled program executable. Packages do not preserve execute permissions, and installation restores them
/// only for the installing user, if at all.
/// </summary>
internal static class StartRights
{
    private const UnixFileMode Reading =
        UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const int BuildCharacters = 16;
    private const int KeptBuilds = 4;

    /// <summary>
    /// How long to keep a cached copy. It must outlast any run, because nodes can restart at any time.
    /// </summary>
    private static readonly TimeSpan LongestRun = TimeSpan.FromDays(30);

    /// <summary>Grants execute permission to everyone who has read permission. Returns false on failure.</summary>
    public static bool Ensure(string program)
    {
        if (OperatingSystem.IsWindows())
        {
            return true;
        }

        var mode = File.GetUnixFileMode(program);
        // Each execute bit is two positions below the corresponding read bit.
        var wanted = mode | (UnixFileMode)((int)(mode & Reading) >> 2);
        if (wanted == mode)
        {
            return true;
        }

        try
        {
            File.SetUnixFileMode(program, wanted);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns the path of an executable copy of a standalone program, cached per build. Throws
    /// <see cref="ClusterStartException"/> on failure.
    /// </summary>
    public static string Copy(string program, string directory)
    {
        try
        {
            using var original = File.OpenRead(program);
            // Identify the build by hash. Size and timestamp can collide, since packages may use a fixed timestamp.
            var build = Convert.ToHexStringLower(SHA256.HashData(original))[..BuildCharacters];
            var copy = new FileInfo(Path.Combine(directory, build, Path.GetFileName(program)));
            CachedDirectories.Use(copy.DirectoryName!);
            // Check the length, because a machine crash may have left a truncated copy.
            if (copy.Exists && copy.Length == original.Length)
            {
                return copy.FullName;
            }

            Directory.CreateDirectory(copy.DirectoryName!);
            // Other processes may be creating the same copy, even on other machines that share the home directory.
            var partial = $"{copy.FullName}.{Guid.NewGuid():N}.partial";
            File.Copy(program, partial);
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(partial, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            }

            File.Move(partial, copy.FullName, overwrite: true);
            CachedDirectories.Trim(directory, IsBuild, KeptBuilds, LongestRun);
            return copy.FullName;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterStartException(
                $"you lack permission to execute {program}, and it cannot be copied to {directory} "
                    + $"({e.Message.ReplaceLineEndings(" ")}); ask its owner to run: chmod a+x {program}");
        }
    }

    /// <summary>Returns true if the name is a build hash. The cache also contains unrelated directories.</summary>
    private static bool IsBuild(string directory) => directory.Length >= BuildCharacters
        && directory.Take(BuildCharacters).All(char.IsAsciiHexDigitLower);
}
