using System.Collections.Concurrent;
using Testbed.Clients;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Finds the client programs on this machine by an environment variable, which their child processes inherit. The
/// clients of other runs are included, but they never connect to this run's ports. Thread-safe.
/// </summary>
internal sealed class ClientProcesses
{
    private readonly ConcurrentDictionary<int, bool> _isClient = new();

    public IEnumerable<int> Pids => ProcessTree.AllPids().Where(pid => _isClient.GetOrAdd(pid, IsClient));

    public IReadOnlyList<OpenSocket> Sockets() => Pids.Any() ? ProcessSockets.Of([Pids])[0] : [];

    private static bool IsClient(int pid) =>
        ProcessStat.Text(pid, "environ").Contains(ExternalClientOptions.ProgramVariable + "=", StringComparison.Ordinal);
}
