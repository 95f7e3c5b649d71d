using System.Runtime.InteropServices;

namespace Testbed.Harness.Machine.Processes;

/// <summary>The .NET installation that runs the harness.</summary>
internal static class DotnetInstallation
{
    /// <summary>The installation directory, or null if the harness is self-contained.</summary>
    public static string? Root { get; } = Find();

    /// <summary>The installation's <c>dotnet</c> executable, falling back to the one on the PATH.</summary>
    public static string Command => Root is null ? "dotnet" : Path.Combine(Root, FileName);

    private static string FileName => OwnPlatform.ProgramFile("dotnet");

    private static string? Find()
    {
        // ROOT/shared/Microsoft.NETCore.App/VERSION/
        var root = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
        return File.Exists(Path.Combine(root, FileName)) ? root : null;
    }
}
