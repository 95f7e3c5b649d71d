using System.Net;
using System.Text.RegularExpressions;
using Docker.DotNet;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker;

/// <summary>Finds the container that the harness itself runs in, as in a CI job or a dev container.</summary>
internal static partial class HarnessContainer
{
    /// <summary>The label that holds this container's id on the objects that the harness creates.</summary>
    public const string Label = "io.testbed.harness-container";

    /// <summary>Returns the container's id, or null if the harness is not in a container of this engine.</summary>
    public static async Task<string?> FindAsync(IContainerOperations api)
    {
        if (!OperatingSystem.IsLinux() || IdIn(ProcessStat.TextOf("/proc/self/mountinfo")) is not { } id)
        {
            return null;
        }

        try
        {
            return (await Engine.CallAsync(c => api.InspectContainerAsync(id, c))).ID;
        }
        catch (EngineException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads the id from a mount table. Docker mounts /etc/hostname from the directory of the container that owns the
    /// network namespace. The host name itself can be overridden, and cgroup v2 hides the id. Podman uses the
    /// subdirectory userdata.
    /// </summary>
    internal static string? IdIn(string mounts) =>
        HostnameMount().Match(mounts) is { Success: true } mount ? mount.Groups[1].Value : null;

    [GeneratedRegex("/([0-9a-f]{64})/(?:userdata/)?hostname /etc/hostname ")]
    private static partial Regex HostnameMount();
}
