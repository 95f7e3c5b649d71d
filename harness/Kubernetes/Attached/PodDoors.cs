using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using k8s;
using k8s.Models;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Kubernetes.Relays;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// Opens ways into the user's Pods and Services, and keeps them until it is disposed. Even probes go through the relay:
/// a forwarded port arrives from loopback, and would lend the server's trust in that to every user of this machine.
/// </summary>
internal sealed class PodDoors(KubeApi api, PodDirectory pods, RelayClient relay) : IPodDoors, IAsyncDisposable
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<(Target Target, int Port), Lazy<PodTunnel>> _tunnels = new();
    private readonly SemaphoreSlim _shells = new(8);

    public async Task<PodInside?> LookAsync(V1Pod pod, string container)
    {
        var (answers, _) = await RunAsync(pod.Name(), container, PodScripts.Look);
        if (answers is not [var commands, var variables, var timeout, var sockets])
        {
            return null;
        }

        var lines = commands.Split(PodScripts.ProcessSeparator).Select(words => words.Replace('\0', ' ').Trim());
        return new PodInside(
            [.. lines.Where(line => line.Length > 0)], variables.Split('\0', StringSplitOptions.RemoveEmptyEntries),
            timeout.Length > 0)
        {
            Sockets = [.. OpenSocket.In(sockets)],
        };
    }

    /// <summary>Returns null if the container has no shell. Throws <see cref="KubeException"/>.</summary>
    public async Task<PodFiles?> FilesAsync(V1Pod pod, string container)
    {
        var (answers, _) = await RunAsync(pod.Name(), container, PodScripts.Files);
        return answers is [var mounts, var links] ? PodFiles.Parse(mounts, links) : null;
    }

    public async Task<IReadOnlyDictionary<string, string>> SecretAsync(string name)
    {
        try
        {
            var secret = await KubeApi.CallAsync(
                c => api.Client.CoreV1.ReadNamespacedSecretAsync(name, api.Namespace, cancellationToken: c));
            return secret.Data?.ToDictionary(each => each.Key, each => Encoding.UTF8.GetString(each.Value)) ?? [];
        }
        catch (KubeException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return new Dictionary<string, string>();
        }
    }

    public IContainerDoor To(V1Pod pod, string? container)
    {
        pods.Follow(pod);
        return new Door(this, new Target(pod.Name()), container);
    }

    public IContainerDoor To(V1Service service)
    {
        var host = ServiceScope.IsHeadless(service) ? service.Name() : service.Spec.ClusterIP;
        return new Door(this, new Target(service.Name()) { Host = host }, container: null);
    }

    public string NameTunnels(string text) => _tunnels.Aggregate(text, (named, each) =>
        named.Replace(each.Value.Value.Address, $"{each.Key.Target.Name}:{each.Key.Port}", StringComparison.Ordinal));

    /// <summary>Returns a fixed address for a port of a listed Pod, and of its replacements.</summary>
    public string AddressOf(string pod, int port) => AddressOf(new Target(pod), port);

    public string ReachAnnounced(string address)
    {
        // Any other address, even one of loopback, is meant inside the cluster.
        if (_tunnels.Values.Any(tunnel => tunnel.Value.Address == address))
        {
            return address;
        }

        var host = NodePlace.HostOf(address).Trim('[', ']');
        var name = NamedContainer.WithoutClusterDomain(host);
        var pod = pods.FirstNameAt(each => ServiceScope.HostsOf(each).Contains(name));
        var port = int.Parse(NodePlace.PortOf(address), CultureInfo.InvariantCulture);
        return pod is null ? AddressOf(new Target(host) { Host = host }, port) : AddressOf(pod, port);
    }

    /// <summary>Runs a script to its end, and returns its answers. Throws <see cref="KubeException"/>.</summary>
    public async Task<(List<string> Answers, string Errors)> RunAsync(
        string pod, string container, string script, string argument = "")
    {
        await _shells.WaitAsync();
        try
        {
            using var shell = await ShellStream.ExecAsync(api, pod, container, ["-c", script, "sh", argument]);
            using var limit = new CancellationTokenSource(AnswerTimeout);
            List<string> answers = [];
            while (await shell.ReceiveAsync(limit.Token) is { } answer)
            {
                answers.Add(answer);
            }

            return (answers, KubeRefusal.Line(shell.Errors));
        }
        catch (Exception e) when (KubeApi.IsRefusal(e) || e is KubeException)
        {
            throw new KubeException($"cannot run a shell in {pod}: {(e as KubeException ?? KubeRefusal.Of(e)).Cause}");
        }
        finally
        {
            _shells.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_tunnels.Values.Select(tunnel => tunnel.Value.DisposeAsync().AsTask()));
        _shells.Dispose();
    }

    private string AddressOf(Target target, int port)
    {
        var tunnel = new Lazy<PodTunnel>(() => new(target.Name, port, cancel => DialAsync(target, port, cancel)));
        return _tunnels.GetOrAdd((target, port), tunnel).Value.Address;
    }

    private Task<PodPort> DialAsync(Target target, int port, CancellationToken cancel)
    {
        if (target.Host is { } host)
        {
            return relay.DialAsync(host, port, cancel);
        }

        return pods.Current(target.Name) is { Status.PodIP: [_, ..] address } pod && !PodDirectory.HasEnded(pod)
            ? relay.DialAsync(address, port, cancel) : throw new IOException("the Pod has no address");
    }

    private async Task<string?> ReadAsync(string pod, string container, string path)
    {
        try
        {
            var (answers, errors) = await RunAsync(pod, container, PodScripts.Read, path);
            return answers.Count == 0 && errors.Length > 0 ? throw new IOException(errors) : answers.FirstOrDefault();
        }
        catch (KubeException e)
        {
            throw new IOException(e.Message);
        }
    }

    /// <param name="Name">The first name of a Pod, a Service's name, or an announced host.</param>
    private sealed record Target(string Name)
    {
        /// <summary>The host that the relay dials. Null for a Pod, whose address changes.</summary>
        public string? Host { get; init; }
    }

    private sealed class Door(PodDoors doors, Target target, string? container) : IContainerDoor
    {
        public int? PortBehind(string address) => doors._tunnels
            .Where(each => each.Key.Target == target && each.Value.Value.Address == address)
            .Max(each => (int?)each.Key.Port);

        public bool IsTunnel(string address) => PortBehind(address) is not null;

        public INodeTunnel TunnelTo(FoundNode node, string? clientAddress) =>
            new SharedTunnel(doors.AddressOf(target, node.Port));

        public Task<string> ReachAsync(string host, int port, bool mayMove) =>
            Task.FromResult(doors.AddressOf(target, port));

        public Task<string?> ReadAsync(string path) =>
            container is null ? Task.FromResult<string?>(null) : doors.ReadAsync(target.Name, container, path);
    }

    private sealed record SharedTunnel(string Address) : INodeTunnel
    {
        public Task PrepareAsync() => Task.CompletedTask;

        public ValueTask DisposeAsync() => default;
    }
}
