using Testbed.Faults;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>Checks whether the current user can inject packet faults, without affecting other traffic.</summary>
internal static class PacketRights
{
    // The initial user namespace, which has the same inode number on every Linux machine.
    private const string FirstUsers = "user:[4026531837]";

    // Part of the error message for a user who lacks permission to configure the network.
    private const string Forbidden = "not permitted";

    /// <summary>True if containers may run on another machine, whose kernel cannot be checked.</summary>
    public static bool IsEngineElsewhere => (Environment.GetEnvironmentVariable("DOCKER_HOST") ?? "")
        .StartsWith("tcp:", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns true if this process is in a private network namespace and has permission to configure it.
    /// </summary>
    public static bool HasOwnNetwork(string program)
    {
        return ((Target("/proc/self/ns/user") is { } users && users != FirstUsers)
                || (Target("/proc/1/ns/net") is { } first && first != Target("/proc/self/ns/net")))
            // This qdisc does not exist, so the command is harmless. It only tests for a permission error.
            && !Complaint(program, "qdisc del dev lo parent fffe:1")
                .Contains(Forbidden, StringComparison.Ordinal);

        static string? Target(string path)
        {
            try
            {
                return new FileInfo(path).LinkTarget;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// Describes a missing kernel module and how to load it. Returns null if none is known to be missing.
    /// </summary>
    /// <param name="cluster">The cluster kind. Process clusters also need the prio qdisc to separate the nodes.</param>
    public static string? Lacks(string program, ClusterKind cluster)
    {
        if (cluster == ClusterKind.Docker && IsEngineElsewhere)
        {
            return null;
        }

        string[] queues = cluster == ClusterKind.Process ? ["netem", "prio"] : ["netem"];
        return queues.Select(queue => LackOf(queue, Complaint(
                "unshare", $"--map-root-user --net {program} qdisc add dev lo root {queue}")))
            .FirstOrDefault(lack => lack is not null);
    }

    /// <summary>Interprets the error output of <c>tc</c> from adding a qdisc in an empty network namespace.</summary>
    internal static string? LackOf(string queue, string complaint) =>
        // The test is inconclusive if the namespace could not be created or configured.
        complaint.Length == 0 || complaint.StartsWith("unshare", StringComparison.Ordinal)
        || complaint.Contains(Forbidden, StringComparison.Ordinal) ? null
            : $"packet faults need the {queue} qdisc, which this machine's kernel lacks; as root, load it with "
                + $"'modprobe sch_{queue}' (Fedora: package kernel-modules-extra), or use slow-link or reset";

    /// <summary>
    /// Runs a command and returns its error output, or an empty string if it succeeds or is not installed.
    /// </summary>
    private static string Complaint(string program, string command)
    {
        if (ProgramSearch.Find(program, "/") is not { } path)
        {
            return "";
        }

        // Options are checked on the thread of the library's caller, so the command must not need its context.
        var result = Task.Run(() => TrafficControl.RunAsync(path, command)).GetAwaiter().GetResult();
        return result.ExitCode == 0 ? "" : result.Errors.Trim();
    }
}
