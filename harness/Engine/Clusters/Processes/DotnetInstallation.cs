using System.Runtime.InteropServices;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>The .NET installation that runs the harness.</summary>
internal static class DotnetInstallation
{
    /// <summary>Its directory; null for a harness that brings its own runtime.</summary>
    public static string? Root { get; } = Find();

    /// <summary>Its command; the one on the path where there is no such installation.</summary>
    public static string Command => Root is null ? "dotnet" : Path.Combine(Root, FileName);

    private static string FileName => OwnPlatform.ProgramFile("dotnet");

    private static string? Find()
    {
        // ROOT/shared/Microsoft.NETCore.App/VERSION/
        var root = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
        return File.Exists(Path.Combine(root, FileName)) ? root : null;
    }
}
