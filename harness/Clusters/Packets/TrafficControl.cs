using System.Collections.ObjectModel;
using Testbed.Faults;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.External;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>Runs <c>tc</c>, which configures the kernel's traffic control.</summary>
internal static class TrafficControl
{
    /// <summary>The error message for when <c>tc</c> is not installed.</summary>
    public const string NotThere = "packet faults need Linux and the tc program; install iproute2";

    /// <summary>The full path of <c>tc</c>, or null if it is not installed.</summary>
    public static string? Program => OperatingSystem.IsLinux() ? ProgramSearch.Find("tc", "/") : null;

    /// <summary>
    /// Explains why packet faults are unavailable for this cluster kind, and how to enable them. Returns null if they
    /// are available.
    /// </summary>
    public static string? Missing(ClusterKind cluster) =>
        Program is not { } program ? NotThere
        : PacketRights.Lacks(program, cluster)
        ?? (cluster == ClusterKind.Process && !PacketRights.HasOwnNetwork(program)
            ? "packet faults on local processes would also affect other programs on this machine's network; add --cluster docker, or run in a "
                + "separate network namespace: unshare --map-root-user --net sh -c 'ip link set lo up; harness run ...'"
            : null);

    /// <summary>
    /// Runs <c>tc</c> in this process's network namespace and returns its output. It cannot be cancelled, because that
    /// could leave untracked state in the kernel. Throws <see cref="NodeControlException"/> on failure.
    /// </summary>
    public static async Task<string> RunAsync(string command)
    {
        var result = await RunAsync(Program ?? throw new NodeControlException(NotThere), command);
        return result.ExitCode == 0 ? result.Output : throw Refusal(result.Errors);
    }

    public static Task<ProgramResult> RunAsync(string program, string command) => ProgramRun.RunAsync(
        [program, .. command.Split(' ')], "/", ReadOnlyDictionary<string, string>.Empty, CancellationToken.None);

    /// <summary>Creates an exception from the error output of <c>tc</c>.</summary>
    public static NodeControlException Refusal(string errors) =>
        new("cannot configure netem: tc failed with: " + errors.ReplaceLineEndings(" ").Trim());
}
