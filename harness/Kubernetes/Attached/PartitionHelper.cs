using System.Net;
using System.Security.Cryptography;
using k8s;
using k8s.Models;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// Changes a Pod's routes from an ephemeral container. A NetworkPolicy could not make a partition: it only adds
/// permissions, and may spare open connections.
/// </summary>
internal sealed class PartitionHelper(KubeApi api, PodDirectory pods, PodDoors doors, string image)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>Asks whether the cluster would admit the container, and returns why not, or null.</summary>
    public async Task<string?> WhyRefusedAsync(string pod)
    {
        try
        {
            await AddAsync(pod, "true", dryRun: "All");
            return null;
        }
        catch (KubeException e) when (!e.MayPass)
        {
            return $"it needs an ephemeral container with NET_ADMIN, but {e.Cause}; have it allowed";
        }
    }

    /// <summary>Starts a script in the Pod's network.</summary>
    public async Task<ShellStream> StartAsync(string pod, string script)
    {
        var name = await AddAsync(pod, script, dryRun: null);
        var poll = TimeProvider.System.PollAsync(Poll, NamedPod.StartTimeout, CancellationToken.None);
        await poll.UntilAsync(() => pods.Find(pod) is null
            || State() is { Running: not null } or { Terminated: not null } or { Waiting.Message: not null });
        return State() is { Running: not null } ? await ShellStream.AttachAsync(api, pod, name)
            : throw new NodeControlException($"the ephemeral container {name} did not start: {PodReading.StateOf(State())}");

        V1ContainerState? State() =>
            pods.Find(pod)?.Status?.EphemeralContainerStatuses?.FirstOrDefault(each => each.Name == name)?.State;
    }

    /// <summary>
    /// Returns the addresses of the servers that a Pod uses. Its manager's lease may be in any of them, behind a
    /// Service or in the API server.
    /// </summary>
    public async Task<List<string>> ServersOfAsync(string pod, string container)
    {
        var (answers, _) = await doors.RunAsync(pod, container, PodScripts.Sockets);
        var sockets = OpenSocket.In(answers.FirstOrDefault("")).ToList();
        var listening = sockets.Where(each => each.Role == SocketRole.Listening)
            .Select(each => each.Local.Port).ToList();
        List<string> addresses =
        [
            .. from socket in sockets
               where socket.Role == SocketRole.Connected && !listening.Contains(socket.Local.Port)
               where !IPAddress.IsLoopback(socket.Remote.Address)
               select $"{socket.Remote.Address}",
            .. answers.Skip(1).Select(host => host.Trim()).Where(host => IPAddress.IsValid(host)),
        ];
        try
        {
            var slice = await KubeApi.CallAsync(
                c => api.Client.DiscoveryV1.ReadNamespacedEndpointSliceAsync("kubernetes", "default", cancellationToken: c));
            addresses.AddRange((slice.Endpoints ?? []).SelectMany(each => each.Addresses));
        }
        catch (KubeException e) when (!e.MayPass)
        {
            // A manager that may not read the servers' own addresses either uses that of their Service.
        }

        return addresses;
    }

    private async Task<string> AddAsync(string pod, string script, string? dryRun)
    {
        var helper = new V1EphemeralContainer
        {
            Name = "testbed-" + RandomNumberGenerator.GetHexString(8, lowercase: true), Image = image,
            ImagePullPolicy = "IfNotPresent", Command = ["sh", "-c", PodSpecs.Literal(script)], Stdin = true, StdinOnce = true,
            SecurityContext = new V1SecurityContext
            {
                RunAsUser = 0, RunAsNonRoot = false, AllowPrivilegeEscalation = false,
                Capabilities = new V1Capabilities { Drop = ["ALL"], Add = ["NET_ADMIN"] },
            },
        };
        var patch = new V1Patch(
            $$$"""{"spec":{"ephemeralContainers":[{{{KubernetesJson.Serialize(helper)}}}]}}""",
            V1Patch.PatchType.StrategicMergePatch);
        await KubeApi.CallAsync(c => api.Client.CoreV1.PatchNamespacedPodEphemeralcontainersAsync(
            patch, pod, api.Namespace, dryRun, cancellationToken: c));
        return helper.Name;
    }
}
