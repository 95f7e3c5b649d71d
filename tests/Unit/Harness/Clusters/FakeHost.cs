using System.Collections.Concurrent;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Nodes that are only states, on any clock: no process, socket or file.</summary>
internal sealed class FakeHost(TimeProvider time) : INodeHost, INodeProbe
{
    private readonly ConcurrentDictionary<int, Life> _lives = new();
    private string[] _addresses = [];

    /// <summary>From the launch of a node until it serves.</summary>
    public TimeSpan StartTime { get; set; }

    /// <summary>Leads while it serves; otherwise the lowest node that serves does.</summary>
    public int Leader { get; set; }

    public bool HasOldSamples { get; set; }

    public bool IgnoresSigterm { get; set; }

    public int CodeAtSigterm { get; set; }

    public string LastLogLine { get; set; } = "its last line";

    public bool KeepsData { get; init; } = true;

    /// <summary>So many of the next launches fail.</summary>
    public int FailingLaunches { get; set; }

    /// <summary>The exit code with which a node ends as soon as it is launched; null: it does not.</summary>
    public Func<int, int?> Refuses { get; set; } = _ => null;

    /// <summary>Where the data directories of the nodes lie.</summary>
    public string DataRoot { get; set; } = "";

    /// <summary>Nodes whose servers answer whatever is done to them.</summary>
    public HashSet<int> Ghosts { get; } = [];

    public ConcurrentQueue<NodeLaunch> Launches { get; } = new();

    public ConcurrentQueue<int> Wiped { get; } = new();

    /// <summary>Added to the status of every node, or in place of what it says.</summary>
    public Func<int, Dictionary<string, string>> Says { get; set; } = _ => [];

    /// <summary>Replaces a node's status with that of an external store, unless it returns null.</summary>
    public Func<int, RoleObservation?> Observes { get; set; } = _ => null;

    /// <summary>CPU seconds so far; those of the real machine mean nothing in virtual time.</summary>
    public Func<CpuReading> Cpu { get; set; } = () => new CpuReading(0, null, null, null);

    /// <summary>Is called when a node has been paused. The evidence arrives when its task ends.</summary>
    public Func<int, Task> ConfirmPauseAsync { get; set; } = _ => Task.CompletedTask;

    public bool IsDisposed { get; private set; }

    public Func<CpuReading> MeterCpu() => Cpu;

    public bool IsServing(int node) => Ghosts.Contains(node)
        || (_lives.GetValueOrDefault(node) is { IsPaused: false, Exit.IsCompleted: false } life
            && life.Age >= StartTime);

    public void Crash(int node, int code = 134) => _lives[node].End(new NodeEnd(code));

    public void Lose(int node) =>
        _lives[node].End(new NodeEnd(Code: null) { IsLost = true, Cause = "went down with its machine" });

    public Task CheckAsync(Launch launch, CancellationToken cancel) => Task.CompletedTask;

    public Task<ClusterSite> OpenAsync(Cluster cluster, Launch launch, CancellationToken cancel)
    {
        // Nothing can listen on port 0, should anybody dial.
        _addresses = [.. Enumerable.Range(1, cluster.Count).Select(n => $"127.0.0.{n}:0")];
        return Task.FromResult(
            new ClusterSite([.. _addresses.Select((at, node) => new NodeSite(at, _addresses, Path.Combine(DataRoot, $"n{node}")))])
            {
                Probe = this, KeepsData = KeepsData, Places = NodePlace.Of(_addresses),
            });
    }

    public Task<IRunningNode> LaunchAsync(NodeLaunch node, CancellationToken cancel)
    {
        if (FailingLaunches > 0)
        {
            FailingLaunches--;
            throw new ClusterStartException($"no machine takes {node.Name}");
        }

        Launches.Enqueue(node);
        var life = _lives[node.Node] = new Life(this, node.Node, time);
        if (Refuses(node.Node) is { } code)
        {
            life.End(new NodeEnd(code));
        }

        return Task.FromResult<IRunningNode>(life);
    }

    public Task WipeAsync(int node, CancellationToken cancel)
    {
        Wiped.Enqueue(node);
        return Task.CompletedTask;
    }

    public Task<bool> StillAnswersAsync(int node, CancellationToken cancel) =>
        Task.FromResult(IsServing(node));

    public Task<bool> IsServingAsync(string address, CancellationToken cancel) =>
        Task.FromResult(IsServing(Array.IndexOf(_addresses, address)));

    public Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel)
    {
        var node = Array.IndexOf(_addresses, address);
        var leader = Enumerable.Range(0, _addresses.Length).Prepend(Leader).FirstOrDefault(IsServing);
        if (Observes(node) is { } seen && IsServing(node))
        {
            return Task.FromResult<NodeStatus?>(NodeStatus.Of(seen));
        }

        var status = Says(node);
        status.TryAdd("role", node == leader ? "leader" : "follower");
        status.TryAdd("caught_up", "1");
        status.TryAdd("ready", "1");
        return Task.FromResult(NodeStatus.Of(IsServing(node) ? status : null));
    }

    public ValueTask DisposeAsync()
    {
        IsDisposed = true;
        foreach (var life in _lives.Values)
        {
            life.End(new NodeEnd(NodeEnd.Killed));
        }

        return default;
    }

    private sealed class Life(FakeHost host, int node, TimeProvider time) : IRunningNode
    {
        private readonly TaskCompletionSource<NodeEnd> _exit = new();
        private readonly long _begun = time.GetTimestamp();

        public TimeSpan Age => time.GetElapsedTime(_begun);

        public bool IsPaused { get; private set; }

        public string Where => "";

        public Task<NodeEnd> Exit => _exit.Task;

        public void End(NodeEnd exit) => _exit.TrySetResult(exit);

        public Task SignalAsync(bool orderly, CancellationToken cancel)
        {
            if (!orderly || !host.IgnoresSigterm)
            {
                End(new NodeEnd(orderly ? host.CodeAtSigterm : NodeEnd.Killed));
            }

            return Task.CompletedTask;
        }

        public async Task<FaultEvidence> PauseAsync(CancellationToken cancel)
        {
            IsPaused = true;
            await host.ConfirmPauseAsync(node);
            return "paused";
        }

        public Task<FaultEvidence> ResumeAsync(CancellationToken cancel)
        {
            IsPaused = false;
            return Task.FromResult<FaultEvidence>("resumed");
        }

        public NodeUse Sample() => new(CpuSeconds: Age.TotalSeconds / 10, RssBytes: 10_000_000);

        public bool HasOldSamples => host.HasOldSamples;

        public Task<string> LastLogLineAsync() => Task.FromResult(host.LastLogLine);
    }
}
