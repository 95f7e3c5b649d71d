using System.Runtime.InteropServices;

namespace Testbed.Harness;

internal static class OwnPlatform
{
    /// <summary>
    /// Its name as packages of .NET have it, such as <c>linux-x64</c>: a distribution's own .NET names the
    /// distribution, for which there are none.
    /// </summary>
    public static string Name { get; } =
        (OperatingSystem.IsWindows() ? "win" : OperatingSystem.IsMacOS() ? "osx"
            : RuntimeInformation.RuntimeIdentifier is var own && (own.Contains("musl", StringComparison.Ordinal)
                || own.Contains("alpine", StringComparison.Ordinal)) ? "linux-musl" : "linux")
        + "-" + RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();

    public static string ProgramFile(string name) => OperatingSystem.IsWindows() ? name + ".exe" : name;
}
