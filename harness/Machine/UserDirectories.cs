namespace Testbed.Harness.Machine;

/// <summary>The per-user directories of the harness.</summary>
internal static class UserDirectories
{
    /// <summary>The directory for records that must outlive the harness. It may not exist yet.</summary>
    public static string State
    {
        get
        {
            var root = Environment.GetEnvironmentVariable("XDG_STATE_HOME") is { Length: > 0 } named ? named
                : OperatingSystem.IsWindows()
                    ? Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData)
                : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".local", "state");
            return Path.Combine(root, "testbed");
        }
    }

    /// <summary>Creates a directory that only the user can enter. On Windows, it inherits its permissions.</summary>
    public static void MakePrivate(string directory)
    {
        Directory.CreateDirectory(directory);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <summary>The cache directory for files that can be recreated. It may not exist yet.</summary>
    public static string Cache
    {
        get
        {
            var home = Environment.GetFolderPath(
                Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
            var root = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } named ? named
                : OperatingSystem.IsWindows()
                    ? Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData)
                : OperatingSystem.IsMacOS() ? Path.Combine(home, "Library", "Caches")
                : Path.Combine(home, ".cache");
            return Path.Combine(root, "testbed");
        }
    }
}
