namespace Testbed.Tests.Unit.Architecture;

/// <summary>What in the tree is written by people.</summary>
internal static class SourceText
{
    /// <summary>True for what a build leaves.</summary>
    public static bool IsBuilt(string path) =>
        path.Split(Path.DirectorySeparatorChar) is var names
        && (names.Contains("obj") || names.Contains("bin"));

    /// <summary>The directory of the innermost project, or part of the engine, around a file.</summary>
    public static string? ProjectOf(string path)
    {
        if (Path.GetDirectoryName(path) is not { } directory)
        {
            return null;
        }

        var isRoot = EngineLayerTests.Directories.Contains(directory)
            || Directory.EnumerateFiles(directory, "*.csproj").Any();
        return isRoot ? directory : ProjectOf(directory);
    }
}
