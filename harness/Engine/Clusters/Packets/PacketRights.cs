using Testbed.Faults;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Clusters.Packets;

/// <summary>
/// What the kernel would let this user do with packets. It is tried where it affects no other traffic.
/// </summary>
internal static class PacketRights
{
    // The machine's own users, by the number that Linux gives them on every machine.
    private const string FirstUsers = "user:[4026531837]";

    // What the kernel says to who has no right to change a network.
    private const string Forbidden = "not permitted";

    /// <summary>True where containers may run on another machine, whose kernel cannot be asked.</summary>
    public static bool IsEngineElsewhere => (Environment.GetEnvironmentVariable("DOCKER_HOST") ?? "")
        .StartsWith("tcp:", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// True where this process is in a network of its own, in which nobody else's packets are, and may change
    /// what becomes of them.
    /// </summary>
    public static bool HasOwnNetwork(string program)
    {
        return ((Target("/proc/self/ns/user") is { } users && users != FirstUsers)
                || (Target("/proc/1/ns/net") is { } first && first != Target("/proc/self/ns/net")))
            // There is no such queue; who may not change anything is told so instead.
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

    /// <summary>What this machine's kernel lacks, with what to do; null: nothing that is known.</summary>
    /// <param name="cluster">Processes need a queue that tells them apart, too.</param>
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

    /// <summary>What follows from what <c>tc</c> said when a queue was tried in an empty network.</summary>
    internal static string? LackOf(string queue, string complaint) =>
        // Without such a network, or where it may not be changed, nothing is known.
        complaint.Length == 0 || complaint.StartsWith("unshare", StringComparison.Ordinal)
        || complaint.Contains(Forbidden, StringComparison.Ordinal) ? null
            : $"packet faults need the {queue} qdisc, which this machine's kernel lacks; as root, load it with "
                + $"'modprobe sch_{queue}' (Fedora: package kernel-modules-extra), or use slow-link or reset";

    /// <summary>What a program says against a command; empty where it obeys or is not there.</summary>
    private static string Complaint(string program, string command) => ProgramSearch.Find(program, "/") is { } path
        && TrafficControl.RunAsync(path, command).GetAwaiter().GetResult() is { ExitCode: not 0 } result
        ? result.Errors.Trim() : "";
}
