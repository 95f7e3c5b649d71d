namespace Testbed.Harness;

/// <summary>The repository of this project, where there is one: an installed harness has none.</summary>
internal static class OwnRepository
{
    /// <summary>The root of the repository that a directory lies in; null when it lies in none.</summary>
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
