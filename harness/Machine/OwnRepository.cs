namespace Testbed.Harness.Machine;

/// <summary>Locates Testbed's own source repository. An installed harness has none.</summary>
internal static class OwnRepository
{
    /// <summary>
    /// Returns the root of the Testbed repository that contains the directory, or null if there is none.
    /// </summary>
    public static string? Above(string directory)
    {
        for (var above = new DirectoryInfo(directory); above is not null; above = above.Parent)
        {
            if (File.Exists(Path.Combine(above.FullName, "Testbed.sln")))
            {
                return above.FullName;
            }
        }

        return null;
    }
}
