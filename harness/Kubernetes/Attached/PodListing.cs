using System.Globalization;
using System.Text.RegularExpressions;
using k8s.Models;
using Testbed.Clients;
using Testbed.Harness.Attached.Containers;
using Testbed.Reports;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>The view of a shell inside a container.</summary>
/// <param name="Commands">The command lines of the container's processes, that of process 1 first.</param>
/// <param name="Variables">The environment as NAME=VALUE, with the values of Secrets and of the image.</param>
/// <param name="HasTimeout">True if it has the program <c>timeout</c>.</param>
internal sealed record PodInside(IReadOnlyList<string> Commands, IReadOnlyList<string> Variables, bool HasTimeout);

/// <summary>The ways into a namespace.</summary>
internal interface IPodDoors : IPodAddresses
{
    /// <summary>Looks into a running container. Returns null if it has no shell.</summary>
    Task<PodInside?> LookAsync(V1Pod pod, string container);

    /// <summary>Returns the values of a Secret. Empty if it does not exist.</summary>
    Task<IReadOnlyDictionary<string, string>> SecretAsync(string name);

    IContainerDoor To(V1Pod pod, string container);

    IContainerDoor To(V1Service service);
}

/// <summary>Shows the Pods of a Service, and the Services beside it, as the containers of a project.</summary>
internal sealed partial class PodListing(ServiceScope scope, IPodDoors doors, DateTime now)
{
    private const int MaxPods = 100;

    /// <summary>
    /// True if the run must know every coordinator, since a partition cuts the primary off from them.
    /// </summary>
    public bool Partitions { get; init; }

    public static string IdOf(string pod, string container) => $"{pod}/{container}";

    public static (string Pod, string Container) PartsOf(string id) => (id.Split('/')[0], id.Split('/')[1]);

    public static V1ContainerStatus? StatusOf(V1Pod? pod, string container) =>
        pod?.Status?.ContainerStatuses?.FirstOrDefault(each => each.Name == container);

    /// <param name="names">The Pods of <c>--containers</c>, each with an optional <c>:port</c>.</param>
    public async Task<List<NamedContainer>> ListAsync(IReadOnlyList<string> names)
    {
        Dictionary<V1Pod, int?> chosen = [];
        foreach (var parts in names.Select(name => name.Split(':')))
        {
            var pod = scope.Pods.Find(each => each.Name() == parts[0]) ?? throw new UsageException(
                TableLayout.Printable($"--containers: there is no Pod '{parts[0]}' in {scope.Place}; use a name from 'kubectl get pods'"));
            chosen[pod] = parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : null;
        }

        var fellows = scope.FellowsOf([.. scope.Behind, .. chosen.Keys]);
        var all = await ReadAsync(fellows, chosen);
        var behind = all.FindAll(each => scope.Behind.Exists(pod => pod.Name() == each.Pod));
        var meant = KnownServer.All.Where(server => behind.Exists(each => each.Runs(server.Programs))).ToList();
        if (meant.Count > 0)
        {
            // The harness has no business with the logins of the installation's other databases.
            all.RemoveAll(each => KnownServer.All.Except(meant).Any(other => each.Runs(other.Programs)));
            var mayBeWatched = meant.Exists(server => server.Sentinels is not null);
            if (Partitions && mayBeWatched && !all.Exists(each => each.IsSentinel))
            {
                all.AddRange((await ReadAsync([.. scope.Pods.Except(fellows)], chosen)).Where(each => each.IsSentinel));
            }
        }
        else if (chosen.Count == 0 && behind.Exists(each => KnownServer.All.Any(each.MayLeadTo)))
        {
            // A pooler, a router or a Sentinel need not share any label with its servers.
            all.AddRange(await ReadAsync([.. scope.Pods.Except(fellows)], chosen));
        }

        return [.. all.OrderBy(each => each.Pod, StringComparer.Ordinal), .. scope.Services.Select(Of)];
    }

    private static bool RunsServer(NamedContainer container) =>
        KnownServer.All.Any(server => container.Runs([.. server.Programs, .. server.Routers]));

    private async Task<List<NamedContainer>> ReadAsync(List<V1Pod> pods, Dictionary<V1Pod, int?> chosen)
    {
        UsageException.ThrowIf(pods.Count > MaxPods,
            $"--service: more than {MaxPods} Pods may belong to the database; give it a namespace of its own, "
            + "or give all its Pods the same label app.kubernetes.io/instance");
        var byPod = await Task.WhenAll(pods.Select(async pod =>
        {
            var containers = await Task.WhenAll(pod.Spec.Containers.Select(container => ReadAsync(pod, container)));
            var main = Array.Find(containers, RunsServer) ?? containers[0];
            var named = main with
            {
                Name = pod.Name(), IsChosen = chosen.ContainsKey(pod), GivenPort = chosen.GetValueOrDefault(pod),
            };
            return containers.Where(each => each.Id != main.Id).Prepend(named);
        }));
        return [.. byPod.SelectMany(each => each)];
    }

    private async Task<NamedContainer> ReadAsync(V1Pod pod, V1Container container)
    {
        // A Pod that is starting or being replaced runs nothing yet, so that the search waits for it.
        var deleted = pod.Metadata.DeletionTimestamp;
        var running = deleted is null ? StatusOf(pod, container.Name)?.State?.Running : null;
        string[] arguments = [.. container.Command ?? [], .. container.Args ?? []];
        var inside = running is null ? new PodInside([], [], HasTimeout: false)
            : await doors.LookAsync(pod, container.Name) ?? await FromPlanAsync(container, arguments);
        var since = running?.StartedAt ?? deleted ?? pod.Metadata.CreationTimestamp;
        var id = IdOf(pod.Name(), container.Name);
        var listed = new NamedContainer(id, id, inside.Commands)
        {
            Pod = pod.Name(), ShortName = pod.Name(), Hosts = [.. ServiceScope.HostsOf(pod)], Image = container.Image,
            Age = since < now ? now - since.Value : TimeSpan.Zero, Variables = inside.Variables,
            Ports = [.. (container.Ports ?? []).Select(port => port.ContainerPort)],
            GracePeriod = TimeSpan.FromSeconds(pod.Spec.TerminationGracePeriodSeconds ?? 0),
            Logins = await OperatorsLoginsAsync(pod), Door = doors.To(pod, container.Name),
        };
        return listed with { Arguments = [.. arguments.Select(Expanded)] };

        string Expanded(string word) =>
            Reference().Replace(word, match => listed.Variable(match.Groups[1].Value) ?? match.Value);
    }

    /// <summary>Concludes what a container without a shell runs, from its plan and the name of its image.</summary>
    private async Task<PodInside> FromPlanAsync(V1Container container, string[] arguments)
    {
        List<string> variables = [];
        foreach (var source in (container.EnvFrom ?? []).Where(each => each.SecretRef is not null))
        {
            var secret = await doors.SecretAsync(source.SecretRef.Name);
            variables.AddRange(secret.Select(each => $"{source.Prefix}{each.Key}={each.Value}"));
        }

        foreach (var variable in container.Env ?? [])
        {
            var value = variable.ValueFrom?.SecretKeyRef is { } key
                ? (await doors.SecretAsync(key.Name)).GetValueOrDefault(key.Key) : variable.Value;
            variables.Add($"{variable.Name}={value}");
        }

        var image = container.Image.Split('/')[^1].Split(':', '@')[0];
        var program = container.Command is [_, ..] ? null : KnownServer.All.SelectMany(server => server.Programs)
            .FirstOrDefault(each => each == image || each == image + "d" || each == image + "-server");
        return new PodInside([string.Join(' ', [program, .. arguments]).Trim()], variables, HasTimeout: false);
    }

    /// <summary>CloudNativePG's Pods name no login. The application's is in a Secret named after the cluster.</summary>
    private async Task<FoundLogin[]> OperatorsLoginsAsync(V1Pod pod)
    {
        if (pod.GetLabel("cnpg.io/cluster") is not { } cluster)
        {
            return [];
        }

        var secret = await doors.SecretAsync(cluster + "-app");
        var user = secret.GetValueOrDefault("username");
        return secret.GetValueOrDefault("password") is not { } password ? []
            : [new(user, password, $"the Secret {cluster}-app") { Database = secret.GetValueOrDefault("dbname") ?? user }];
    }

    private NamedContainer Of(V1Service service)
    {
        var entry = service != scope.Service ? null : new ServiceEntry(
            scope.Place, ServiceScope.IsHeadless(service), scope.Targets,
            scope.Ready.ConvertAll(pod => pod.Name()), doors);
        return new NamedContainer("service " + service.Name(), service.Name(), [])
        {
            IsService = true, Entry = entry, Hosts = [.. ServiceScope.HostsOf(service)], Door = doors.To(service),
        };
    }

    /// <summary>Kubernetes replaces <c>$(NAME)</c> in a container's arguments.</summary>
    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Reference();
}
