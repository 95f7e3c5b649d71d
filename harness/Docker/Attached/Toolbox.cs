using System.Collections.Concurrent;
using Docker.DotNet;
using Docker.DotNet.Models;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Docker.Images;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Docker.Attached;

/// <summary>
/// Runs BusyBox in the network or the network namespace of a user's container, whose own image may have no tools.
/// The helper shares neither files nor processes with it. Methods throw <see cref="EngineException"/>.
/// </summary>
internal sealed class Toolbox(Engine engine, ClusterOptions options) : IAsyncDisposable
{
    private const string PublicImage = "busybox:1.37.0";

    /// <summary>
    /// The public image's nc ignores that a server has closed, so two copies of dd carry the data. The sendfile of cat
    /// would lock the output's pipe while it waits.
    /// </summary>
    private const string Relay = """
        exec 7<&0 8>&1 busybox nc "$0" "$1" -e busybox sh -c \
          '{ exec 8>&- 2>&-; busybox dd bs=64k <&7; kill $$; } & exec busybox dd bs=64k >&8'
        """;

    private readonly ClusterContainers _containers = new(engine, options);
    private readonly Lazy<Task<NodeImage>> _image = new(() => ImageAsync(engine, options.Warn));

    // A container gets a new namespace at each start, and so needs a new helper.
    private readonly ConcurrentDictionary<(string Id, long Pid), Lazy<Task<string>>> _helpers = new();
    private readonly ConcurrentDictionary<string, Lazy<Task<string>>> _relays = new();
    private int _started;

    /// <summary>Returns the id of the container's helper, and starts it if necessary.</summary>
    public Task<string> BesideAsync(UserContainer container) =>
        _helpers.GetOrAdd((container.Id, container.State.Pid), _ => new(() => StartInAsync("container:" + container.Id))).Value;

    /// <summary>
    /// Returns the id of the helper that relays connections to a container, and starts it if necessary. It runs in the
    /// container's network and outlives a restart, since the start of a new helper would prolong the measured outage.
    /// </summary>
    public Task<string> RelayToAsync(UserContainer container) => container.Addresses is [var own, ..]
        ? _relays.GetOrAdd(container.NetworkOf(own), network => new(() => StartInAsync(network))).Value
        : BesideAsync(container);

    /// <summary>Runs BusyBox commands until one fails, and returns their output.</summary>
    public async Task<string> RunAsync(UserContainer container, params IEnumerable<string> commands)
    {
        var script = string.Join(" && ", commands.Select(command => "busybox " + command));
        using var stream = await ExecAsync(await BesideAsync(container), hasInput: false, "sh", "-c", script + " && echo done");
        var (output, errors) = await Engine.CallAsync(stream.ReadOutputToEndAsync);
        return output.EndsWith("done\n", StringComparison.Ordinal) ? output : throw new EngineException(
            $"cannot change the routes of {container.Name}: {TableLayout.Printable(errors.Trim())}");
    }

    /// <summary>Connects a stream to a port of the container, until either side closes.</summary>
    public async Task RelayAsync(UserContainer container, int port, Stream near, CancellationToken cancel)
    {
        // Servers often trust loopback. Using it would lend that trust to every user of this machine.
        var host = container.Addresses is [var own, ..] ? own : "127.0.0.1";
        using var far = await ExecAsync(await RelayToAsync(container), hasInput: true, "sh", "-c", Relay, host, $"{port}");
        await Task.WhenAny(
            far.CopyFromAsync(near, cancel), far.CopyOutputToAsync(Stream.Null, near, Stream.Null, cancel));
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Removal.ClusterAsync(engine, _containers.Id);
        }
        catch (EngineException e)
        {
            options.Warn(e.Message);
        }
    }

    private static async Task<NodeImage> ImageAsync(Engine engine, Action<string> progress)
    {
        try
        {
            if (NodeImage.CanBeMadeFor(engine) && ProgramSearch.Find("busybox", "/") is { } program)
            {
                return await NodeImage.EnsureAsync(engine, FilesOf(program), "testbed-busybox", CancellationToken.None);
            }

            var pulled = await new ImagePull(PublicImage, progress).EnsureAsync(engine, CancellationToken.None);
            return await NodeImage.GivenAsync(engine, pulled);
        }
        catch (ClusterStartException e)
        {
            throw new EngineException("partitions and unpublished nodes need BusyBox: " + e.Message);
        }
    }

    private static ProgramFiles FilesOf(string program)
    {
        try
        {
            return ProgramFiles.Of(program);
        }
        catch (ClusterStartException)
        {
            // Ubuntu's BusyBox is static, and the loader may refuse to list the libraries of such a program.
            return new ProgramFiles([new ImageFile("busybox", program, Executable: true)], ["/busybox"], "");
        }
    }

    /// <summary>Starts a helper in a network, or in a container's namespace, and returns its id.</summary>
    public async Task<string> StartInAsync(string networkMode)
    {
        var image = await _image.Value;
        var plan = _containers.Plan($"helper-{Interlocked.Increment(ref _started)}", image.Name, ["sleep", $"{int.MaxValue}"]);
        plan.Entrypoint = ["busybox"];
        plan.User = "0:0";
        plan.HostConfig!.NetworkMode = networkMode;
        plan.HostConfig.CapAdd = options.Faults.Contains(Faults.FaultKinds.Partition) ? ["NET_ADMIN"] : [];
        var id = await _containers.CreateAsync(plan);
        await Engine.CallAsync(c => engine.Client.Containers.StartContainerAsync(id, new(), c));
        return id;
    }

    private async Task<MultiplexedStream> ExecAsync(string helper, bool hasInput, params string[] words)
    {
        var command = new ContainerExecCreateParameters
        {
            Cmd = ["busybox", .. words], AttachStdin = hasInput, AttachStdout = true, AttachStderr = true,
        };
        var api = engine.Client.Exec;
        var made = await Engine.CallAsync(c => api.CreateContainerExecAsync(helper, command, c));
        return await Engine.CallAsync(c => api.StartContainerExecAsync(made.ID, new(), c));
    }
}
