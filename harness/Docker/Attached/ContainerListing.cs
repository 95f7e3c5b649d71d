using System.Globalization;
using System.Net;
using Docker.DotNet.Models;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Options;

namespace Testbed.Harness.Docker.Attached;

/// <summary>Looks up the containers that <c>--compose</c> and <c>--containers</c> name.</summary>
internal static class ContainerListing
{
    // Compose 1 and 2 name containers differently, but give them the same labels.
    public const string ProjectLabel = "com.docker.compose.project";
    private const string ServiceLabel = "com.docker.compose.service";

    /// <summary>Lists the containers in the order of their names.</summary>
    public static async Task<NamedContainer[]> ListAsync(ContainerDoors doors, ContainerChoice choice)
    {
        var engine = doors.Engine;
        var listed = await Engine.CallAsync(c => engine.Client.Containers.ListContainersAsync(new() { All = true }, c));
        var meant = listed.Where(each =>
            IsInProject(each) || choice.Names.Any(name => IsCalled(each, name.Split(':')[0])));
        await new ContainerUndo(engine, doors.Toolbox, "").RequireNoneAsync([.. meant.Select(each => each.ID)]);
        var running = listed.Where(each => each.State is "running" or "paused").ToList();
        var project = running.FindAll(IsInProject);
        if (choice.Project is not null && project.Count == 0)
        {
            var known = running.Select(each => Label(each, ProjectLabel)).OfType<string>().Distinct().ToList();
            throw new UsageException(TableLayout.Printable($"--compose: no project '{choice.Project}' is running; start it"
                + (known.Count == 0 ? "" : ", or choose " + string.Join(" or ", known))));
        }

        Dictionary<string, int?> chosen = [];
        foreach (var parts in choice.Names.Select(name => name.Split(':')))
        {
            var matches = project.FindAll(each => Label(each, ServiceLabel) == parts[0]);
            if (matches.Count == 0)
            {
                matches.AddRange((choice.Project is null ? running : project).Where(each => IsCalled(each, parts[0])));
            }

            UsageException.ThrowIf(matches.Count == 0, $"--containers: '{parts[0]}' is not running; "
                + (choice.Project is null ? "use a name from 'docker ps'" : "use a service or a container of the project"));
            int? port = parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : null;
            matches.ForEach(each => chosen[each.ID] = port);
        }

        var all = await Task.WhenAll(project.Select(each => each.ID).Union(chosen.Keys).Select(ReadAsync));
        return [.. all.OfType<NamedContainer>().OrderBy(each => each.Name, StringComparer.Ordinal)];

        bool IsInProject(ContainerListResponse container) =>
            choice.Project is not null && Label(container, ProjectLabel) == choice.Project;

        async Task<NamedContainer?> ReadAsync(string id)
        {
            try
            {
                var container = await UserContainer.InspectAsync(engine, id);
                var top = await Engine.CallAsync(c => engine.Client.Containers.ListProcessesAsync(id, new(), c));
                var commands = (top.Processes ?? []).Select(row => CommandLines.In(top.Titles ?? [], row)).ToList();
                var service = choice.Project is null ? null : container.Label(ServiceLabel);
                var isAlone = project.Count(each => Label(each, ServiceLabel) == service) == 1;
                var mounts = (container.Details.Mounts ?? []).Select(mount => mount.Destination);
                return new NamedContainer(container.Id, container.Name, commands)
                {
                    ShortName = service is not null && isAlone ? service : container.Name,
                    Hosts = [.. container.Hosts.Append(service ?? container.Name).Distinct()],
                    Arguments = [container.Details.Path, .. container.Details.Args ?? []],
                    Image = container.Details.Image,
                    Age = AgeOf(container),
                    Ports = [.. container.Ports],
                    HasTemporaryTmpfs = mounts.Concat(container.Host.Tmpfs?.Keys ?? []).Any(DataPlaces.IsTemporary),
                    Variables = [.. container.Details.Config?.Env ?? []],
                    IsChosen = chosen.ContainsKey(id),
                    GivenPort = chosen.GetValueOrDefault(id),
                    HasRestartPolicy = container.Host.RestartPolicy?.Name
                        is RestartPolicyKind.Always or RestartPolicyKind.UnlessStopped or RestartPolicyKind.OnFailure,
                    Door = doors.To(container),
                };
            }
            catch (EngineException e)
                when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Conflict && !chosen.ContainsKey(id))
            {
                // A job of the project has just ended, or a service keeps restarting.
                return null;
            }
        }
    }

    private static TimeSpan AgeOf(UserContainer container)
    {
        if (!DateTimeOffset.TryParse(container.State.StartedAt, CultureInfo.InvariantCulture, out var started))
        {
            return TimeSpan.MaxValue;
        }

        // The engine's clock may be ahead of ours.
        var now = DateTimeOffset.UtcNow;
        return started < now ? now - started : TimeSpan.Zero;
    }

    // A prefix of an id counts only at the length that "docker ps" prints: "db" is also a hexadecimal number.
    private static bool IsCalled(ContainerListResponse container, string name) =>
        container.Names?.Contains("/" + name) == true
        || (name.Length >= 12 && container.ID.StartsWith(name, StringComparison.Ordinal));

    private static string? Label(ContainerListResponse container, string name) =>
        container.Labels is { } labels && labels.TryGetValue(name, out var value) ? value : null;
}
