using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Runs.Persistent;

/// <summary>Whether a start creates a new cluster or resumes one from its data.</summary>
internal enum StartMode
{
    New,
    Resume,
}

/// <summary>
/// Hosts nodes as processes that outlive the harness, and maintains the state file that later commands use to find
/// them.
/// </summary>
internal sealed class PersistentHost(string path, ClusterState state, TimeProvider time) : INodeHost
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _saving = new();
    private ProcessHost? _processes;
    private IDisposable? _lock;

    public ClusterState State { get; private set; } = state;

    /// <summary>
    /// Set while the cluster is starting, so that disposing this host rolls the startup back. If null, the nodes keep
    /// running after disposal.
    /// </summary>
    public StartMode? Start { get; set; }

    public bool PortWasTaken => _processes is { PortWasTaken: true };

    /// <summary>Reads the state file. Throws <see cref="UsageException"/> if there is no cluster.</summary>
    public static ClusterState Read(string path) =>
        ClusterState.Load(path) ?? throw new UsageException("no cluster is up; start one with: harness cluster up");

    /// <summary>Opens the cluster for modification, waiting for any other command that holds the lock.</summary>
    public static async Task<PersistentHost> LockAsync(string path, TimeProvider time, CancellationToken cancel)
    {
        var held = File.Exists(path) ? await StateLock.AcquireAsync(path, time, cancel) : null;
        try
        {
            return new PersistentHost(path, Read(path), time) { _lock = held };
        }
        catch
        {
            held?.Dispose();
            throw;
        }
    }

    public Task CheckAsync(Launch launch, CancellationToken cancel) => Task.CompletedTask;

    public async Task<ClusterSite> OpenAsync(Cluster cluster, Launch launch, CancellationToken cancel)
    {
        if (Start is not null)
        {
            Prepare(cluster.Options.BasePort);
        }

        _processes = new ProcessHost(cluster.Options, kept: State);
        var site = await _processes.OpenAsync(cluster, launch, cancel);
        var isFormed = Start != StartMode.New;
        return site with
        {
            IsFormed = isFormed,
            Nodes = [.. site.Nodes.Zip(State.Members).Select((node, index) => node.First with
            {
                Running = State.Find(index),
                IsPaused = ProcessStat.Read(State.PidOf(index))?.State == 'T',
                IsRemoved = node.Second.Removed,

                // A node whose directory was emptied has forgotten its votes, so it must join as a new member.
                Joins = node.Second.Joins
                    || (isFormed && !State.IsVolatile && !DataDirectories.HoldsAnything(node.First.DataDirectory)),
            })],
        };
    }

    public async Task<IRunningNode> LaunchAsync(NodeLaunch node, CancellationToken cancel)
    {
        DataDirectories.Make(State.LogDirectory);
        var process = (NodeProcess)await _processes!.LaunchAsync(node, cancel);
        try
        {
            Remember(node.Node, member => member with { Pid = process.Pid, Start = process.StartToken });
        }
        catch
        {
            // A process that is missing from the state file would never be stopped.
            await process.DisposeAsync();
            throw;
        }

        // The rest of the command only waits, so release the lock for other commands.
        _lock?.Dispose();
        return process;
    }

    public Task StartSidecarsAsync(CancellationToken cancel) => _processes!.StartSidecarsAsync(cancel);

    public async Task WipeAsync(int node, CancellationToken cancel)
    {
        await _processes!.WipeAsync(node, cancel);
        Remember(node, member => member.Down with { Joins = true, Removed = false });
    }

    public void Remember(ClusterState next) => (State = next).Save(path);

    public void Remember(int node, Func<MemberState, MemberState> change)
    {
        lock (_saving)
        {
            Remember(State with { Members = [.. State.Members.Select((m, i) => i == node ? change(m) : m)] });
        }
    }

    /// <summary>
    /// Stops all nodes and returns how many were running. Unless <paramref name="keeps"/> is true, also deletes the
    /// data, logs and state file. Deleting works even for a store that this version does not know.
    /// </summary>
    public async Task<int> DownAsync(bool keeps, CancellationToken cancel)
    {
        // Fail before stopping anything if the store is unknown, since its state could not be saved completely.
        _ = keeps ? State.System : null;
        var running = State.Members.Select((_, node) => State.Find(node)).OfType<NodeProcess>().ToList();
        await Task.WhenAll(running.Select(async process =>
        {
            await using var killed = process;

            // A paused process handles SIGTERM only after it is resumed.
            if (!OperatingSystem.IsWindows() && process.TrySend(UnixSignal.Terminate)
                && process.TrySend(UnixSignal.Continue))
            {
                _ = await time.WithinAsync(StopTimeout, process.Exit.WaitAsync, cancel);
            }
        }));
        State.EndRest();
        if (keeps)
        {
            Remember(State with { Members = [.. State.Members.Select(member => member.Down)] });
        }
        else
        {
            RemoveFiles();
        }

        return running.Count;
    }

    public async ValueTask DisposeAsync()
    {
        if (Start is { } start)
        {
            _ = await DownAsync(keeps: start == StartMode.Resume, CancellationToken.None);
        }

        _lock?.Dispose();
    }

    private void Prepare(int basePort)
    {
        var placed = WithFreePorts(State, basePort);
        try
        {
            DataDirectories.Make(State.DataDirectory);
            if (State.Certificates is { } certificates)
            {
                CertificateDirectory.Ensure(certificates);
            }

            Remember(placed);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterStartException(
                $"cannot write the cluster's directories or {path}: {e.Message.ReplaceLineEndings(" ")}");
        }
    }

    /// <summary>
    /// Assigns the members their previous ports if those are free, and new ports otherwise. Throws if a port would
    /// change although the store may have persisted it.
    /// </summary>
    private static ClusterState WithFreePorts(ClusterState state, int basePort)
    {
        var (former, system) = (state.Ports, state.System);

        // External nodes may store each other's addresses from their first start on.
        var written = former.Count;
        if (system.BuiltIn is { } builtIn)
        {
            var hasJoiners = builtIn.ChangesMembers && state.Members.Any(member => member.Joins);
            written = hasJoiners ? state.Members.Count : 0;
        }

        var wanted = basePort > 0 ? Ports.From(basePort, former.Count) : former;
        var others = new Queue<int>(Ports.Choose(former.Count));
        int[] free = [.. wanted.Select(port => port > 0 && Ports.IsFree(port) ? port : others.Dequeue())];
        var left = former.Take(written).Where((port, i) => port != free[i]).FirstOrDefault();
        return left == 0 ? state.WithPorts(free)
            : throw new ClusterStartException(
                $"cannot change the addresses of {(system.BuiltIn is null ? system.Cluster : "a cluster whose members changed")}; "
                + (basePort > 0 ? "omit --base-port" : $"stop the process that is listening on {Ports.Loopback(left)}"));
    }

    private void RemoveFiles()
    {
        DataDirectories.RemoveNodes(State.DataDirectory);
        DataDirectories.RemoveNodes(State.LogDirectory);
        DataDirectories.Remove(ClusterState.CertificatesIn(State.DirectoryPath));
        DataDirectories.Remove(State.LoginDirectory);
        string[] files =
            [path, ClusterState.CopyIn(State.DirectoryPath), Path.Combine(State.DirectoryPath, DataDirectories.Marker)];
        Array.ForEach(Array.FindAll(files, File.Exists), File.Delete);
        DataDirectories.RemoveIfEmpty(State.IsUsersDirectory ? null : State.DirectoryPath);
    }
}
