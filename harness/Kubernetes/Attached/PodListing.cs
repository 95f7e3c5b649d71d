using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using k8s.Models;
using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>The view of a shell inside a container.</summary>
/// <param name="Commands">The command lines of the container's processes, that of process 1 first.</param>
/// <param name="Variables">The environment as NAME=VALUE, with the values of Secrets and of the image.</param>
/// <param name="HasTimeout">True if it has the program <c>timeout</c>.</param>
internal sealed record PodInside(IReadOnlyList<string> Commands, IReadOnlyList<string> Variables, bool HasTimeout)
{
    /// <summary>The TCP sockets of the whole Pod.</summary>
    public IReadOnlyList<OpenSocket> Sockets { get; init; } = [];
}

/// <summary>The ways into a namespace.</summary>
internal interface IPodDoors : IPodAddresses
{
    /// <summary>Looks into a running container. Returns null if it has no shell.</summary>
    /// <exception cref="KubeException">The cluster refused to run a command in it.</exception>
    Task<PodInside?> LookAsync(V1Pod pod, string container);

    /// <summary>Returns the values of a Secret. Empty if it does not exist.</summary>
    Task<IReadOnlyDictionary<string, string>> SecretAsync(string name);

    /// <param name="container">Null for a door that reads no files, and so runs no command.</param>
    IContainerDoor To(V1Pod pod, string? container);

    IContainerDoor To(V1Service service);
}

/// <summary>
/// Shows the Pods of a Service, and the Services beside it, as the containers of a project. It runs commands only in
/// the Pods of the same installation, and in those to which <see cref="PodTies"/> leads from the Service.
/// </summary>
internal sealed partial class PodListing(ServiceScope scope, IPodDoors doors, DateTime now)
{
    public const string CloudNativePgLabel = "cnpg.io/cluster";

    private const int MaxPods = 100;
    private const int MaxClients = 10;

    private readonly PodTies _ties = new(scope);

    public Action<string> Warn { get; init; } = _ => { };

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

        List<NamedContainer> all = [];
        List<V1Pod> read = [];
        List<V1Pod> reached = [];
        for (var next = scope.Behind.Union(chosen.Keys).ToList(); next.Count > 0;)
        {
            reached.AddRange(next);
            var unread = scope.FellowsOf(next).Except(read).ToList();
            read.AddRange(unread);
            UsageException.ThrowIf(read.Count > MaxPods,
                $"--service: more than {MaxPods} Pods may belong to the database; "
                + "give its Pods a label app.kubernetes.io/instance that no others have");
            all.AddRange(await ReadAsync(unread, chosen));
            var tied = await Task.WhenAll(next.Select(pod => _ties.FollowAsync(pod, Within([pod]), Partitions)));
            next = [.. tied.SelectMany(each => each).Except(reached)];
        }

        // The harness has no business with the logins of the installation's other databases.
        var meant = KindsIn(Within(scope.Behind)) is [_, ..] own ? own : KindsIn(Within(reached));
        all.RemoveAll(each => meant.Count > 0 && KindsIn([each]).Except(meant).Any());
        if (KindsIn(all).Count == 0 && chosen.Count == 0 && !StartWait.WithoutServer(all).Any()
            && Within(scope.Behind).Find(PodTies.IsFront) is { } front)
        {
            throw new UsageException(TableLayout.Printable(
                $"--service: {front.Pod} neither names nor uses a database in {scope.Place}; "
                + "name the Pods of its servers with --containers"));
        }

        var clients = _ties.Clients().Except(read).DistinctBy(pod => PodDirectory.ControllerOf(pod)?.Uid ?? pod.Name());
        all = [.. all.Select(each => each with { Upstream = _ties.UpstreamOf(each, all) })];
        all.AddRange(await Task.WhenAll(clients.Take(MaxClients).Select(ClientAsync)));
        return [.. all.OrderBy(each => each.Pod, StringComparer.Ordinal), .. scope.Services.Select(Of)];

        List<NamedContainer> Within(List<V1Pod> pods) =>
            all.FindAll(each => pods.Exists(pod => pod.Name() == each.Pod));
    }

    private static List<KnownServer> KindsIn(List<NamedContainer> containers) =>
        [.. KnownServer.All.Where(server => containers.Exists(each => each.Runs(server.Programs)))];

    private static bool RunsServer(NamedContainer container) =>
        KnownServer.All.Any(server => container.Runs([.. server.Programs, .. server.Routers]));

    /// <summary>Replaces <c>$(NAME)</c> as Kubernetes does in a container's arguments and variables.</summary>
    private static string Expanded(string text, IReadOnlyList<string> variables) => Reference().Replace(text, match =>
    {
        var prefix = match.Groups[1].Value + "=";
        var variable = variables.LastOrDefault(each => each.StartsWith(prefix, StringComparison.Ordinal));
        return variable?[prefix.Length..] ?? match.Value;
    });

    private async Task<List<NamedContainer>> ReadAsync(List<V1Pod> pods, Dictionary<V1Pod, int?> chosen)
    {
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
            : await LookAsync(pod, container.Name) ?? await FromPlanAsync(container, arguments);
        _ties.Note(pod, inside.Sockets);
        var since = running?.StartedAt ?? deleted ?? pod.Metadata.CreationTimestamp;
        var id = IdOf(pod.Name(), container.Name);
        return new NamedContainer(id, id, inside.Commands)
        {
            Pod = pod.Name(), ShortName = pod.Name(), Hosts = [.. ServiceScope.HostsOf(pod)], Image = container.Image,
            Age = since < now ? now - since.Value : TimeSpan.Zero, Variables = inside.Variables,
            Ports = [.. (container.Ports ?? []).Select(port => port.ContainerPort)],
            GracePeriod = TimeSpan.FromSeconds(pod.Spec.TerminationGracePeriodSeconds ?? 0),
            Logins = await OperatorsLoginsAsync(pod), Door = doors.To(pod, container.Name),
            Arguments = [.. arguments.Select(word => Expanded(word, inside.Variables))],
        };
    }

    private async Task<PodInside?> LookAsync(V1Pod pod, string container)
    {
        try
        {
            return await doors.LookAsync(pod, container);
        }
        catch (KubeException e)
        {
            Warn($"WARNING: {e.Message.TrimEnd('.')}; only its specification is read");
            return null;
        }
    }

    /// <summary>
    /// Shows an application that is connected to the Service, since an operator's Pods often hold no login. Its
    /// specification is enough for that, so no command runs in it.
    /// </summary>
    private async Task<NamedContainer> ClientAsync(V1Pod pod)
    {
        List<string>[] variables = [];
        try
        {
            variables = await Task.WhenAll(pod.Spec.Containers.Reverse().Select(VariablesAsync));
        }
        catch (KubeException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            // The run may find its login elsewhere, and otherwise asks for one.
        }

        return new NamedContainer(IdOf(pod.Name(), pod.Spec.Containers[0].Name), pod.Name(), [])
        {
            Pod = pod.Name(), Variables = [.. variables.SelectMany(each => each)],
            Door = doors.To(pod, container: null),
        };
    }

    private async Task<List<string>> VariablesAsync(V1Container container)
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
                ? (await doors.SecretAsync(key.Name)).GetValueOrDefault(key.Key)
                : Expanded(variable.Value ?? "", variables);
            variables.Add($"{variable.Name}={value}");
        }

        return variables;
    }

    /// <summary>Concludes what a container without a shell runs, from its plan and the name of its image.</summary>
    private async Task<PodInside> FromPlanAsync(V1Container container, string[] arguments)
    {
        var variables = await VariablesAsync(container);

        // A mirror may join the parts of a path with hyphens, as in "mirrored-coreos-etcd".
        var words = container.Image.Split('/')[^1].Split(':', '@')[0].Split('-');
        var names = words.Select((_, first) => string.Join('-', words[first..]));
        var program = container.Command is [_, ..] ? null : KnownServer.All.SelectMany(server => server.Programs)
            .FirstOrDefault(each => names.Any(name => each == name || each == name + "d" || each == name + "-server"));
        return new PodInside([string.Join(' ', [program, .. arguments]).Trim()], variables, HasTimeout: false);
    }

    /// <summary>
    /// The Pods of CloudNativePG and Crunchy name no login. By default, it is in a Secret named after the cluster.
    /// </summary>
    private async Task<FoundLogin[]> OperatorsLoginsAsync(V1Pod pod)
    {
        string name;
        if (pod.GetLabel(CloudNativePgLabel) is { } cluster)
        {
            name = $"{cluster}-app";
        }
        else if (pod.GetLabel("postgres-operator.crunchydata.com/cluster") is { } crunchy)
        {
            name = $"{crunchy}-pguser-{crunchy}";
        }
        else
        {
            return [];
        }

        var secret = await doors.SecretAsync(name);
        var user = secret.GetValueOrDefault("username") ?? secret.GetValueOrDefault("user");
        return secret.GetValueOrDefault("password") is not { } password ? []
            : [new(user, password, $"the Secret {name}") { Database = secret.GetValueOrDefault("dbname") ?? user }];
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

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Reference();
}
