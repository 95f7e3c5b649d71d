using System.Runtime.InteropServices;

namespace Testbed.Harness.Machine;

internal static class OwnPlatform
{
    /// <summary>
    /// The portable runtime identifier, such as <c>linux-x64</c>. A .NET built by a Linux distribution reports a
    /// distribution-specific identifier, for which no packages exist.
    /// </summary>
    public static string Name { get; } =
        (OperatingSystem.IsWindows() ? "win" : OperatingSystem.IsMacOS() ? "osx"
            : RuntimeInformation.RuntimeIdentifier is var own && (own.Contains("musl", StringComparison.Ordinal)
                || own.Contains("alpine", StringComparison.Ordinal)) ? "linux-musl" : "linux")
        + "-" + RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();

    public static string ProgramFile(string name) => OperatingSystem.IsWindows() ? name + ".exe" : name;
}
