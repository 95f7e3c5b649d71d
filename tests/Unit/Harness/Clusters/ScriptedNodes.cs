using System.Collections.Concurrent;
using System.Globalization;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>
/// Shell scripts in the place of node programs, and a probe that looks for the file such a "node" leaves.
/// </summary>
internal sealed class ScriptedNodes : INodeProbe, IDisposable
{
    /// <summary>
    /// Behaves: leaves a file that says it serves, then waits. Its data directory is the argument after --data.
    /// </summary>
    public const string Well = """
        while [ "$1" != --data ]; do shift; done
        echo serving > "$2/serving"
        exec sleep 60
        """;

    public ScriptedNodes(string script)
    {
        DirectoryPath = Directory.CreateTempSubdirectory("testbed-unit-").FullName;
        Program = Path.Combine(DirectoryPath, "node.sh");
        File.WriteAllText(Program, "#!/bin/sh\n" + script + "\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(
                Program, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    public string DirectoryPath { get; }

    public string Program { get; }

    public ConcurrentDictionary<string, IReadOnlyDictionary<string, string>> Statuses { get; } = new();

    public ClusterOptions Options(int nodes) => new()
    {
        Strategy = "raft",
        Nodes = nodes,
        LogDirectory = Path.Combine(DirectoryPath, "logs"),
        DataDirectory = Path.Combine(DirectoryPath, "data"),
        NodeProgram = Program,
        Seed = 7,
    };

    public Task<Cluster> StartAsync(ClusterOptions options, CancellationToken cancel) =>
        Cluster.StartAsync(options, each => new ProcessHost(each, this), cancel);

    public string DataOf(int node) =>
        Path.Combine(DirectoryPath, "data", string.Create(CultureInfo.InvariantCulture, $"n{node}"));

    /// <summary>Serving once a node has left its file; good enough where nodes do not differ.</summary>
    public Task<bool> IsServingAsync(string address, CancellationToken cancel) =>
        Task.FromResult(Directory.EnumerateFiles(
            Path.Combine(DirectoryPath, "data"), "serving", SearchOption.AllDirectories).Any());

    public Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel) =>
        Task.FromResult(NodeStatus.Of(Statuses.GetValueOrDefault(address)));

    public void Dispose() => Directory.Delete(DirectoryPath, recursive: true);
}
