using System.Collections.ObjectModel;
using Testbed.Faults;
using Testbed.Harness.Systems.External;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>The program <c>tc</c>, through which the kernel is told what to do with packets.</summary>
internal static class TrafficControl
{
    /// <summary>What to do where it is not installed.</summary>
    public const string NotThere = "packet faults need Linux and the tc program; install iproute2";

    /// <summary>The whole path of the program; null where it is not installed.</summary>
    public static string? Program => OperatingSystem.IsLinux() ? ProgramSearch.Find("tc", "/") : null;

    /// <summary>
    /// Why the packets of such a cluster cannot be lost here, with what to do; null: they can.
    /// </summary>
    public static string? Missing(ClusterKind cluster) =>
        Program is not { } program ? NotThere
        : PacketRights.Lacks(program, cluster)
        ?? (cluster == ClusterKind.Process && !PacketRights.HasOwnNetwork(program)
            ? "processes share this machine's network, so other programs' packets would be affected; add --cluster docker, or run in a "
                + "separate network namespace: unshare --map-root-user --net sh -c 'ip link set lo up; harness run ...'"
            : null);

    /// <summary>
    /// Runs it in this process's network; returns what it printed. It is never given up half-way: the kernel would
    /// keep what nobody knows of. Throws <see cref="NodeControlException"/>.
    /// </summary>
    public static async Task<string> RunAsync(string command)
    {
        var result = await RunAsync(Program ?? throw new NodeControlException(NotThere), command).ConfigureAwait(false);
        return result.ExitCode == 0 ? result.Output : throw Refusal(result.Errors);
    }

    public static Task<ProgramResult> RunAsync(string program, string command) => ProgramRun.RunAsync(
        [program, .. command.Split(' ')], "/", ReadOnlyDictionary<string, string>.Empty, CancellationToken.None);

    /// <summary>What the program said against a command.</summary>
    public static NodeControlException Refusal(string errors) =>
        new("the kernel's netem cannot be used: tc says " + errors.ReplaceLineEndings(" ").Trim());
}
