using System.Net.Sockets;
using System.Runtime.InteropServices;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Docker;

/// <summary>
/// Stores the containers' data in host directories, where faults can modify it, and intercepts the containers' sync
/// calls. The containers run as the harness's user unless that is root. Methods throw
/// <see cref="ClusterStartException"/>.
/// </summary>
internal sealed class LocalData : IDisposable
{
    private const string LauncherDirectory = "/.testbed";
    private const string DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    // Mode 0777, because the user that the image runs as is unknown. The permissions of the parent directories prevent
    // access by other local users.
    private const int Everybody = 0x1FF;
    private const int OwnerOnly = 0x1C0;
    private static readonly TimeSpan LauncherTimeout = TimeSpan.FromSeconds(10);

    private readonly Engine _engine;
    private readonly IReadOnlyList<SyncWatch> _watches;
    private readonly string _data;

    // The launchers and their sockets are stored in the temp directory, because Unix socket paths must be short.
    private readonly string _launchers = Directory.CreateTempSubdirectory("testbed-").FullName;
    private readonly Reaper? _reaper;

    // Replaces /etc/passwd in an official image, because initdb refuses a user without a name.
    private readonly string? _users;

    public LocalData(Engine engine, ClusterOptions options, Launch launch)
    {
        (_engine, _watches, _data) = (engine, launch.Watches, Path.GetFullPath(options.DataDirectory));
        DataDirectories.Make(_data);
        DataDirectories.Make(_launchers);
        Linux.SetMode(_data, OwnerOnly);
        _reaper = Reaper.Start(_data, ownDirectory: _launchers);
        if (options.System.Launcher.IsOfficialImage && Linux.Stat(_data) is { } own)
        {
            _users = Path.Combine(_launchers, "passwd");
            File.WriteAllText(_users, FormattableString.Invariant($"testbed:x:{own.User}:{own.Group}::/tmp:/bin/sh\n"));
        }
    }

    /// <param name="network">The cluster's network, or null if it does not exist yet.</param>
    public static void Require(Engine engine, ClusterOptions options, Launch launch, DockerNetwork? network = null)
    {
        var mapsUsers = (engine.Info.SecurityOptions ?? []).Contains("name=userns");
        Need(engine.IsOnThisMachine && network?.IsHere != false && !mapsUsers,
            "a Docker engine that shares this machine's kernel, files and users; omit --cluster");
        Need(!engine.IsSnap, "mounts and a seccomp filter that Docker's snap does not allow; omit --cluster");
        Need(options.NodeDiskBytes is null,
            "the data to be on this machine's disk; omit --node-disk and the 'disk-full' fault");

        void Need(bool isMet, string what)
        {
            if (launch.DataHere && !isMet)
            {
                throw new ClusterStartException($"file faults on {options.System.Name} need {what}");
            }
        }
    }

    public string DirectoryOf(int node) => Path.Combine(_data, LinkPlan.NodeName(node));

    public int Owner => (int)(Linux.Stat(_data) is { } own ? own.User : 0);

    /// <summary>Mounts a node's data directory into a container.</summary>
    public void Share(CreateContainerParameters plan, int node)
    {
        plan.HostConfig!.Mounts = [Bind(DirectoryOf(node), ContainerLayout.DataDirectory)];
        if (Linux.Stat(_data) is { User: not 0 } own)
        {
            plan.User = FormattableString.Invariant($"{own.User}:{own.Group}");
            if (_users is not null)
            {
                plan.HostConfig.Mounts.Add(new() { Type = "bind", Source = _users, Target = "/etc/passwd", ReadOnly = true });
            }
        }
    }

    /// <summary>
    /// Mounts the node's data directory. If fsync calls are intercepted, also replaces the container's entry point with
    /// a <c>SyncLauncher</c>.
    /// </summary>
    public async Task FitAsync(CreateContainerParameters plan, int node)
    {
        Share(plan, node);
        if (_watches.Count == 0)
        {
            return;
        }

        var image = (await Engine.CallAsync(c => _engine.Client.Images.InspectImageAsync(plan.Image!, c))).Config;
        IList<string> words = plan.Entrypoint is { Count: > 0 } given ? [.. given, .. plan.Cmd ?? []]
            : [.. image?.Entrypoint ?? [], .. (plan.Cmd is { Count: > 0 } ? plan.Cmd : image?.Cmd) ?? []];
        var path = (plan.Env ?? []).Concat(image?.Env ?? [])
            .FirstOrDefault(variable => variable.StartsWith("PATH=", StringComparison.Ordinal))?[5..] ?? DefaultPath;
        string[] programs = words[0].Contains('/', StringComparison.Ordinal)
            ? [words[0]] : [.. path.Split(':').Select(directory => Path.Combine(directory, words[0]))];
        plan.HostConfig!.Mounts!.Add(Bind(LauncherOf(node), LauncherDirectory, isReadOnly: true));
        (plan.Entrypoint, plan.Cmd) = ([LauncherDirectory + "/launch"], words);
        var launcher = Path.Combine(LauncherOf(node), "launch");
        var filter = SyncFilter.Program(_watches[node].Calls);
        await File.WriteAllBytesAsync(
            launcher, SyncLauncher.Make(filter, LauncherDirectory + "/socket", programs, words.Count, Linux.IsArm));
        Linux.SetMode(launcher, Everybody);
    }

    /// <summary>Starts a node's container and receives the seccomp listener from its launcher.</summary>
    public async Task<RunningContainer> StartAsync(int node, string id)
    {
        if (_watches.Count == 0)
        {
            return await RunningContainer.StartAsync(_engine, id);
        }

        var path = Path.Combine(LauncherOf(node), "socket");
        using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        server.Bind(new UnixDomainSocketEndPoint(path));
        server.Listen();
        Linux.SetMode(path, Everybody);
        _watches[node].Disk?.Mount(DirectoryOf(node));
        var started = await RunningContainer.StartAsync(_engine, id);
        using var launcher = server.Poll(LauncherTimeout, SelectMode.SelectRead) ? server.Accept() : null;
        var listener = (launcher is null ? null : ListenerFrom(launcher)) ?? throw new ClusterStartException(
            $"cannot intercept the syncs of {LinkPlan.NodeName(node)}: its container is not allowed to install a seccomp filter");
        started.Interference = _watches[node].Errors.ExplainExit;
        _watches[node].Listen(listener, new WatchedLife(DirectoryOf(node), ContainerLayout.DataDirectory));
        return started;
    }

    public void Wipe(int node) => DataDirectories.RemoveNode(_data, LinkPlan.NodeName(node));

    public void Dispose()
    {
        DataDirectories.RemoveNodes(_data);
        DataDirectories.Remove(_launchers);
        _reaper?.Dispose();
    }

    private static Mount Bind(string directory, string target, bool isReadOnly = false)
    {
        Linux.SetMode(Directory.CreateDirectory(directory).FullName, Everybody);
        return new Mount { Type = "bind", Source = directory, Target = target, ReadOnly = isReadOnly };
    }

    private string LauncherOf(int node) => Path.Combine(_launchers, LinkPlan.NodeName(node));

    private static SyncListener? ListenerFrom(Socket launcher)
    {
        const int CloseOnExec = 0x40000000;

        var payload = GC.AllocateArray<byte>(1, pinned: true);
        var vector = GC.AllocateArray<IoVector>(1, pinned: true);
        var passed = GC.AllocateArray<PassedDescriptor>(1, pinned: true);
        vector[0] = new IoVector(AddressOf(payload), payload.Length);
        var message = MessageHeader.Of(AddressOf(vector), AddressOf(passed));
        var isReceived = launcher.Poll(LauncherTimeout, SelectMode.SelectRead)
            && ReceiveMessage(launcher.SafeHandle, ref message, CloseOnExec) == payload.Length;
        GC.KeepAlive(payload);
        GC.KeepAlive(vector);
        return isReceived && passed[0].Bytes != 0 ? new SyncListener(passed[0].Descriptor) : null;

        static long AddressOf<T>(T[] pinned) => Marshal.UnsafeAddrOfPinnedArrayElement(pinned, 0);
    }

    [DllImport("libc", EntryPoint = "recvmsg")]
    private static extern nint ReceiveMessage(SafeSocketHandle socket, ref MessageHeader message, int flags);
}
