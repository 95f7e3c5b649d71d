using System.Net;
using System.Security.Cryptography;
using k8s;
using k8s.Models;
using Testbed.Harness.Clusters.Containers;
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
    internal const string Serve = $$"""
        exec 2>/dev/null 7<&0
        {{NoDelay}}
        echo
        read -r key host port
        [ "$key" = "$KEY" ] || exit
        if [ -z "$host" ]; then
          while read -r _; do : >lease; echo; done
          exit
        fi
        nc -w 10 "$host" "$port" -e sh -c '{{NoDelay}}; { cat <&7; kill $$; } & exec cat >&7'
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

    /// <summary>
    /// Sets TCP_NODELAY on the socket of standard input. Otherwise the second packet of a reply waits 40 ms for a
    /// delayed acknowledgement. nc has no such option, but ftpd sets it, and then exits because it cannot write its
    /// greeting. It reads nothing before that. Without ftpd, the relay is only slower.
    /// </summary>
    private const string NoDelay = "ftpd 1</dev/null";

    private const string Part = "relay";
    private const double AmpleCpus = 0.25;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(20);

    private readonly string _cluster = RandomNumberGenerator.GetHexString(8, lowercase: true);
    private bool _mayExist;

    public string Name => PodSpecs.NameOf(_cluster, Part);

    /// <summary>Keeps other Pods from using a relay that cannot be bound to loopback.</summary>
    public string Key { get; } = RandomNumberGenerator.GetHexString(24, lowercase: true);

    public static string ImageAdvice => $"{Flags.RelayImage.Name} must name an image of BusyBox that the cluster can pull";

    public required Action<string> Warn { get; init; }

    /// <summary>Creates the Pod, and waits until it runs. Throws <see cref="KubeException"/>.</summary>
    public async Task StartAsync(IReadOnlyList<V1Pod> database, PodDirectory pods, CancellationToken cancel)
    {
        KubeOwners.OfUser.Add(_cluster);
        _mayExist = true;
        await CreateAsync(database, pod => KubeApi.CallAsync(
            c => api.Client.CoreV1.CreateNamespacedPodAsync(pod, api.Namespace, cancellationToken: c)));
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

    /// <summary>Creates the first of the <see cref="Plans"/> that the cluster admits.</summary>
    internal async Task CreateAsync(IReadOnlyList<V1Pod> database, Func<V1Pod, Task<V1Pod>> create)
    {
        string? refusal = null;
        foreach (var plan in Plans(database))
        {
            try
            {
                var limits = (await create(plan)).Spec.Containers[0].Resources?.Limits;
                if (limits is not null && limits.TryGetValue("cpu", out var cpus) && cpus.ToDouble() < AmpleCpus)
                {
                    Warn($"WARNING: the namespace limits the relay to {cpus} CPU, which may delay the load");
                }

                return;
            }
            catch (KubeException e)
            {
                refusal = e.Cause;
                if (e.Status is not (HttpStatusCode.Forbidden or HttpStatusCode.UnprocessableEntity))
                {
                    break;
                }
            }
        }

        throw new KubeException("cannot create the relay Pod: " + refusal);
    }

    private static long? UserOf(V1Pod pod) =>
        pod.Spec.Containers[0].SecurityContext?.RunAsUser ?? pod.Spec.SecurityContext?.RunAsUser;

    private static Dictionary<string, ResourceQuantity> Amounts(string cpus, string memory) =>
        new() { ["cpu"] = new(cpus), ["memory"] = new(memory) };

    /// <summary>
    /// Returns the Pods to try, the best first. Only the cluster knows what its quotas and policies admit.
    /// </summary>
    /// <param name="database">The Pods of the database, which the cluster has admitted and scheduled.</param>
    private IEnumerable<V1Pod> Plans(IReadOnlyList<V1Pod> database)
    {
        // OpenShift admits only the users of the namespace's range, and chooses one if the Pod names none.
        var theirs = database.Select(UserOf).Where(user => user > 0).Take(1);
        long?[] users = [ContainerLayout.UserId, .. theirs, null];

        // Without any resources, the defaults of a LimitRange apply.
        V1ResourceRequirements?[] sizes =
        [
            new() { Requests = Amounts("100m", "64Mi"), Limits = Amounts("1", "256Mi") }, null,
            new() { Limits = Amounts("250m", "64Mi") }, new() { Limits = Amounts("50m", "32Mi") },
        ];
        return users.Distinct().SelectMany(_ => sizes, (user, size) => Plan(database, user, size));
    }

    private V1Pod Plan(IReadOnlyList<V1Pod> database, long? user, V1ResourceRequirements? size)
    {
        var pod = PodSpecs.Pod(new PodPlan
        {
            Cluster = _cluster, Name = Part, Container = Part, Labels = KubeLabels.Of(_cluster, ""),
            Image = choice.RelayImage, NodeSelector = choice.Place.NodeSelector,
            Command = ["sh", "-c", Listen, Part], Arguments = [.. Ports.Select(port => $"{port}")],
            Environment = new Dictionary<string, string> { ["KEY"] = Key, ["SERVE"] = Serve },
        });
        var security = pod.Spec.SecurityContext;
        security.RunAsUser = security.RunAsGroup = security.FsGroup = user;
        pod.Spec.DnsPolicy = "ClusterFirst";
        pod.Spec.Containers[0].Resources = size;

        // All machines may be tainted. Those that run the database are then the only ones known to be usable.
        var tolerations = database.SelectMany(each => each.Spec.Tolerations ?? []);
        pod.Spec.Tolerations = [.. tolerations.DistinctBy(each => KubernetesJson.Serialize(each))];

        // Other machines are preferred, since a drain or the database's load could hit the relay too.
        var machines = database.Select(each => each.Spec.NodeName).OfType<string>();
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
