using System.Net;
using System.Reflection;
using System.Text.Json;
using Testbed.Clients;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Attached;

/// <summary>A container of a shape in <c>tests/shapes</c>, with the answers that its real server gave.</summary>
internal sealed record RecordedContainer(string Name, string Image, string[] Commands, string[] Arguments)
{
    public string[] Hosts { get; init; } = [];

    public string[] Variables { get; init; } = [];

    public int[] Ports { get; init; } = [];

    public int? Port { get; init; }

    /// <summary>The login that the server accepts, as USER:PASSWORD.</summary>
    public string Login { get; init; } = ":";

    /// <summary>Keyed by the name of the describer's constant. Null stands for a denial.</summary>
    public Dictionary<string, string?> Answers { get; init; } = [];

    /// <summary>For each port of a proxy, the containers that take turns behind it.</summary>
    public Dictionary<int, string[]> Backends { get; init; } = [];

    /// <summary>A virtual address in the container's network. It leads to the container's backends.</summary>
    public string? VirtualAddress { get; init; }

    /// <summary>The error of every question, or null.</summary>
    public Gap? Error { get; init; }

    public TimeSpan Age { get; init; } = TimeSpan.FromHours(1);

    public static RecordedContainer[] Of(string shape) => JsonSerializer.Deserialize<RecordedContainer[]>(
        File.ReadAllText(Path.Combine(ProjectReferenceTests.Root, "tests/Unit/Harness/Attached/Recordings", shape + ".json")),
        JsonSerializerOptions.Web)!;

    /// <summary>Lets the store's real describer interpret the recorded answers.</summary>
    public Task<ServerDescription> DescribeAsync(KnownServer server, string login, Detail detail = Detail.Full)
    {
        var questions = server.DescribeAsync.Method.DeclaringType!.GetFields(BindingFlags.Public | BindingFlags.Static)
            .ToDictionary(field => (string)field.GetValue(null)!, field => field.Name);
        return server.DescribeAsync(question => Task.FromResult(Answer(server, questions[question], login)), detail);
    }

    private Fact<string> Answer(KnownServer server, string question, string login)
    {
        if (Error is { } gap)
        {
            return new Unknown(gap, "an error");
        }

        // MongoDB and etcd answer one question without a login.
        var isMongo = server == ClientKind.MongoDb.Server && login == ":";
        var isOpen = (isMongo && question == "Hello") || (server == ClientKind.Etcd.Server && question == "Variables");
        if (login != Login && !isOpen)
        {
            return new Unknown(isMongo ? Gap.Denied : Gap.LoginRefused, "wrong login");
        }

        if (!Answers.TryGetValue(question, out var answer))
        {
            return Unknown.NotReported;
        }

        return answer is null ? new Unknown(Gap.Denied, "permission denied") : (Fact<string>)answer;
    }
}

/// <summary>Plays a recorded project in place of Docker.</summary>
/// <param name="now">Returns the containers as they are at present.</param>
internal sealed class RecordedProject(Func<IEnumerable<RecordedContainer>> now) : IUserContainers
{
    public Task<IReadOnlyList<NamedContainer>> ListAsync(
        ContainerChoice choice, string access, CancellationToken cancel)
    {
        var all = now().ToList();
        return Task.FromResult<IReadOnlyList<NamedContainer>>(all.ConvertAll(each =>
            new NamedContainer(each.Name, each.Name, each.Commands)
            {
                Image = each.Image, Arguments = each.Arguments, Hosts = each.Hosts, Variables = each.Variables,
                Ports = each.Ports, Age = each.Age, IsChosen = choice.Names.Contains(each.Name),
                Door = new Door(each, all),
            }));
    }

    public Task CheckAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel) =>
        throw new NotSupportedException();

    public Task<IUserNodes> AttachAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel) =>
        throw new NotSupportedException();

    private sealed class Door(RecordedContainer container, List<RecordedContainer> all) : IContainerDoor
    {
        public int? PortBehind(string address) => null;

        public Task<string?> WhyNotVirtualAsync(IPAddress address) =>
            Task.FromResult($"{address}" == container.VirtualAddress ? null : AppConnection.Outside);

        public INodeTunnel TunnelTo(FoundNode node, string? clientAddress)
        {
            var behind = container.Backends.GetValueOrDefault(node.Port, [])
                .Select(name => all.Single(each => each.Name == name)).Where(each => each.Error is null);
            return new Tunnel(container.Port == node.Port ? [container] : [.. behind]);
        }

        public Task<string> ReachAsync(string host, int port, bool mayMove) => throw new NotSupportedException();

        public Task<string?> ReadAsync(string path) => Task.FromResult<string?>(null);
    }

    private sealed class Tunnel(RecordedContainer[] servers) : INodeTunnel
    {
        private int _turn;

        public string Address => throw new NotSupportedException();

        public Task PrepareAsync() => Task.CompletedTask;

        public Task<ServerDescription> DescribeAsync(SystemDescription system, Detail detail, CancellationToken cancel)
        {
            if (servers.Length == 0)
            {
                return Task.FromResult(ServerDescription.Of(new Unknown(Gap.Unreachable, "no connection")));
            }

            var settings = system.Client.Settings;
            var login = $"{settings.GetValueOrDefault("user")}:{settings.GetValueOrDefault("password")}";
            return servers[_turn++ % servers.Length].DescribeAsync(system.Client.Kind!.Server!, login, detail);
        }

        public Task<string?> TlsMismatchAsync(SystemDescription system, CancellationToken cancel) =>
            Task.FromResult<string?>(null);

        public ValueTask DisposeAsync() => default;
    }
}
