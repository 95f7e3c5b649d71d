using System.Security.Cryptography;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Whether a Testbed program may be started. Packages keep no right to execute; whoever installs one gets it
/// back for himself alone, or not at all.
/// </summary>
internal static class StartRights
{
    private const UnixFileMode Reading =
        UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const int BuildCharacters = 16;
    private const int KeptBuilds = 4;

    /// <summary>No run lasts longer, and nodes are started again until its end.</summary>
    private static readonly TimeSpan LongestRun = TimeSpan.FromDays(30);

    /// <summary>Who may read a program may start it: true once that holds.</summary>
    public static bool Ensure(string program)
    {
        if (OperatingSystem.IsWindows())
        {
            return true;
        }

        var mode = File.GetUnixFileMode(program);
        // Each right to execute is two bits below that to read.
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
    /// A copy of a program that stands alone, for its user to start. It is made once for each build. Throws
    /// <see cref="ClusterStartException"/>.
    /// </summary>
    public static string Copy(string program, string directory)
    {
        try
        {
            using var original = File.OpenRead(program);
            // Its time and length may be those of another build: packages can give all files one time.
            var build = Convert.ToHexStringLower(SHA256.HashData(original))[..BuildCharacters];
            var copy = new FileInfo(Path.Combine(directory, build, Path.GetFileName(program)));
            CachedDirectories.Use(copy.DirectoryName!);
            // A machine that went down may have kept only a part of it.
            if (copy.Exists && copy.Length == original.Length)
            {
                return copy.FullName;
            }

            Directory.CreateDirectory(copy.DirectoryName!);
            // Others may be making the same copy, on other machines with the same home, too.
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

    /// <summary>Other directories lie beside those of the copies.</summary>
    private static bool IsBuild(string directory) => directory.Length >= BuildCharacters
        && directory.Take(BuildCharacters).All(char.IsAsciiHexDigitLower);
}
