namespace Testbed.Harness;

/// <summary>Where the harness keeps things for its user.</summary>
internal static class UserDirectories
{
    /// <summary>For what it could make again; the directory need not exist.</summary>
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
