using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using Testbed.Reports;

namespace Testbed.Harness.Clusters.Docker.Attached;

/// <summary>A running container that <c>--compose</c> or <c>--containers</c> names.</summary>
/// <param name="Commands">The command lines of its processes. They may hold passwords, so never show them.</param>
/// <param name="IsChosen">True if <c>--containers</c> names it.</param>
/// <param name="GivenPort">The port that follows its name in <c>--containers</c>, or null.</param>
internal sealed partial record NamedContainer(
    UserContainer Container, IReadOnlyList<string> Commands, bool IsChosen, int? GivenPort)
{
    // Compose 1 and 2 name containers differently, but give them the same labels.
    private const string ProjectLabel = "com.docker.compose.project";
    private const string ServiceLabel = "com.docker.compose.service";

    public bool IsCoordinator => Commands.Any(command =>
        IsSentinel(command) || ProgramOf(command) is "etcd" or "consul" or "garbd"
        || command.Contains("org.apache.zookeeper.server", StringComparison.Ordinal));

    /// <summary>Lists the containers in the order of their names.</summary>
    public static async Task<NamedContainer[]> ListAsync(Engine engine, ContainerChoice choice)
    {
        var listed = await Engine.CallAsync(c => engine.Client.Containers.ListContainersAsync(new() { All = true }, c));
        var meant = listed.Where(each =>
            IsInProject(each) || choice.Names.Any(name => IsCalled(each, name.Split(':')[0])));
        await UndoLog.RequireNoneAsync(engine, [.. meant.Select(each => each.ID)]);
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
        return [.. all.OfType<NamedContainer>().OrderBy(each => each.Container.Name, StringComparer.Ordinal)];

        bool IsInProject(ContainerListResponse container) =>
            choice.Project is not null && Label(container, ProjectLabel) == choice.Project;

        async Task<NamedContainer?> ReadAsync(string id)
        {
            try
            {
                var container = await UserContainer.InspectAsync(engine, id);
                var top = await Engine.CallAsync(c => engine.Client.Containers.ListProcessesAsync(id, new(), c));
                List<string> commands = [.. (top.Processes ?? []).Select(columns => columns[^1])];
                return new NamedContainer(container, commands, chosen.ContainsKey(id), chosen.GetValueOrDefault(id));
            }
            catch (EngineException e)
                when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Conflict && !chosen.ContainsKey(id))
            {
                // A job of the project has just ended, or a service keeps restarting.
                return null;
            }
        }
    }

    public bool Runs(IReadOnlyList<string> programs) => CommandsOf(programs).Any();

    /// <summary>Returns the port in the server's command line or environment, or null if they have none.</summary>
    public int? ConfiguredPort(IReadOnlyList<string> programs)
    {
        var match = CommandsOf(programs).Concat(Container.Details.Config?.Env ?? [])
            .Select(text => PortSetting().Match(text)).FirstOrDefault(each => each.Success);
        return ushort.TryParse(match?.Groups[1].Value, CultureInfo.InvariantCulture, out var port) ? port : null;
    }

    private IEnumerable<string> CommandsOf(IReadOnlyList<string> programs) =>
        Commands.Where(command => programs.Contains(ProgramOf(command)) && !IsSentinel(command));

    private static string ProgramOf(string command) => command.Split(' ')[0].Split('/')[^1];

    private static bool IsSentinel(string command) => command.Split(' ').Any(word => word is "[sentinel]" or "--sentinel")
        || ProgramOf(command) is "redis-sentinel" or "valkey-sentinel";

    // A prefix of an id counts only at the length that "docker ps" prints: "db" is also a hexadecimal number.
    private static bool IsCalled(ContainerListResponse container, string name) => container.Names.Contains("/" + name)
        || (name.Length >= 12 && container.ID.StartsWith(name, StringComparison.Ordinal));

    private static string? Label(ContainerListResponse container, string name) =>
        container.Labels is { } labels && labels.TryGetValue(name, out var value) ? value : null;

    // Redis replaces its command line with "redis-server *:6379".
    [GeneratedRegex(@"(?: --port[ =]| -p | port=|^\S+-server \S+:|^PGPORT=|^MYSQL_TCP_PORT=)(\d+)")]
    private static partial Regex PortSetting();
}
