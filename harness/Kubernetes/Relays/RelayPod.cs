using System.Net;
using System.Security.Cryptography;
using k8s;
using k8s.Models;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options;

namespace Testbed.Harness.Kubernetes.Relays;

/// <summary>
/// The unprivileged BusyBox Pod that dials Services and Pods for the harness. A forwarded port alone would bypass the
/// Service, and stay with one Pod.
/// </summary>
internal sealed class RelayPod(KubeApi api, ServiceChoice choice) : IAsyncDisposable
{
    /// <summary>
    /// BusyBox's listeners have a backlog of one, so each port takes only one new connection at a time.
    /// </summary>
    public static readonly int[] Ports = [.. Enumerable.Range(7100, 9)];

    /// <summary>
    /// Serves a connection, whose first line has the key and the target. Without a target, it answers each line and
    /// renews the Pod's lease. Two copies of cat carry the data, since some builds of nc ignore that a server has
    /// closed. The key marks that end, which containerd would pass on only a second later.
    /// </summary>
    internal const string Serve = """
        exec 2>/dev/null 7<&0
        echo
        read -r key host port
        [ "$key" = "$KEY" ] || exit
        if [ -z "$host" ]; then
          while read -r _; do : >lease; echo; done
          exit
        fi
        nc -w 10 "$host" "$port" -e sh -c '{ cat <&7; kill $$; } & exec cat >&7'
        echo "$KEY"
        """;

    /// <summary>Listens until the lease has not been renewed for a minute. Some builds of nc have no -s.</summary>
    internal const string Listen = """
        trap 'exit 0' TERM
        for port; do
          { nc -ll -s 127.0.0.1 -p $port -e sh -c "$SERVE" 2>/dev/null || nc -ll -p $port -e sh -c "$SERVE"; } &
        done
        : >lease
        while rm lease 2>/dev/null; do sleep 60 & wait $!; done
        """;

    private const string Part = "relay";
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(20);

    private readonly string _cluster = RandomNumberGenerator.GetHexString(8, lowercase: true);
    private bool _mayExist;

    public string Name => PodSpecs.NameOf(_cluster, Part);

    /// <summary>Keeps other Pods from using a relay that cannot be bound to loopback.</summary>
    public string Key { get; } = RandomNumberGenerator.GetHexString(24, lowercase: true);

    public static string ImageAdvice => $"{Flags.RelayImage.Name} must name an image of BusyBox that the cluster can pull";

    public required Action<string> Warn { get; init; }

    /// <param name="machines">The machines of the database, where a drain or its load could hit the relay too.</param>
    public V1Pod Plan(IEnumerable<string> machines)
    {
        var pod = PodSpecs.Pod(new PodPlan
        {
            Cluster = _cluster, Name = Part, Container = Part, Labels = KubeLabels.Of(_cluster, ""),
            Image = choice.RelayImage, NodeSelector = choice.Place.NodeSelector,
            Command = ["sh", "-c", Listen, Part], Arguments = [.. Ports.Select(port => $"{port}")],
            Environment = new Dictionary<string, string> { ["KEY"] = Key, ["SERVE"] = Serve },
        });
        pod.Spec.DnsPolicy = "ClusterFirst";
        pod.Spec.Containers[0].Resources = new V1ResourceRequirements
        {
            Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("100m"), ["memory"] = new("64Mi") },
            Limits = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("1"), ["memory"] = new("256Mi") },
        };
        var terms = machines.Distinct().Select(machine => new V1PreferredSchedulingTerm
        {
            Weight = 100,
            Preference = new() { MatchFields = [new() { Key = "metadata.name", OperatorProperty = "NotIn", Values = [machine] }] },
        });
        pod.Spec.Affinity = new V1Affinity
        {
            NodeAffinity = new() { PreferredDuringSchedulingIgnoredDuringExecution = [.. terms] },
        };
        return pod;
    }

    /// <summary>Creates the Pod, and waits until it runs. Throws <see cref="KubeException"/>.</summary>
    public async Task StartAsync(IEnumerable<string> machines, PodDirectory pods, CancellationToken cancel)
    {
        KubeOwners.OfUser.Add(_cluster);
        _mayExist = true;
        try
        {
            await KubeApi.CallAsync(
                c => api.Client.CoreV1.CreateNamespacedPodAsync(Plan(machines), api.Namespace, cancellationToken: c));
        }
        catch (KubeException e)
        {
            throw new KubeException("cannot create the relay Pod: " + e.Cause);
        }

        await foreach (var waited in TimeProvider.System.PollAsync(Poll, TimeSpan.MaxValue, cancel))
        {
            var pod = pods.Find(Name);
            if (pod is not null && PodReading.IsRunning(pod))
            {
                return;
            }

            var trouble = pod is null ? null : PodReading.TroubleOf(pod);
            if (trouble is not null && (!trouble.MayPass || waited > choice.Place.MachineWait))
            {
                var advice = trouble.MayPass || trouble.IsOutOfCapacity ? "" : "; " + ImageAdvice;
                throw new KubeException($"the relay did not start, because {trouble.Cause}{advice}");
            }

            if (pod?.Status?.Phase is "Failed" or "Succeeded" || waited > NamedPod.StartTimeout + choice.Place.MachineWait)
            {
                throw new KubeException($"the relay Pod {Name} is not running; {ImageAdvice}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            var poll = TimeProvider.System.PollAsync(2 * Poll, RemovalTimeout, CancellationToken.None);
            if (_mayExist && !await poll.UntilAsync(DeleteAsync, isGone => isGone))
            {
                Warn($"the relay Pod {Name} is still terminating");
            }

            KubeOwners.OfUser.Remove(_cluster);
        }
        catch (KubeException e)
        {
            Warn($"could not delete the relay Pod {Name}: {e.Cause}; it stops by itself, and this removes it: "
                + $"harness cluster prune --cluster kubernetes --namespace {api.Namespace}");
        }
    }

    /// <summary>Returns true if the Pod no longer exists.</summary>
    private async Task<bool> DeleteAsync()
    {
        try
        {
            await KubeApi.CallAsync(
                c => api.Client.CoreV1.DeleteNamespacedPodAsync(Name, api.Namespace, cancellationToken: c));
            return false;
        }
        catch (KubeException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return true;
        }
    }
}
