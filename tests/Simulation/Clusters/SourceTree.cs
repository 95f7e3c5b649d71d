namespace Testbed.Tests.Simulation.Clusters;

internal static class SourceTree
{
    /// <summary>Where a file of this project lies, for tests that write one.</summary>
    public static string PathOf(string directory, string file)
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (root is not null && !File.Exists(Path.Combine(root.FullName, "Testbed.sln")))
        {
            root = root.Parent;
        }

        Assert.True(root is not null, "the file can only be written from within the source tree");
        return Path.Combine(root.FullName, "tests", "Simulation", directory, file);
    }
}
