using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Clients;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Lets probes reach a node. The address is valid once the tunnel has been prepared.</summary>
internal interface INodeTunnel : IAsyncDisposable
{
    string Address { get; }

    Task PrepareAsync();
}

/// <summary>The platform's ways into one of the user's containers. None of them changes the container.</summary>
internal interface IContainerDoor
{
    /// <summary>Returns the port inside the container that a client's address leads to, or null.</summary>
    int? PortBehind(string address);

    /// <param name="clientAddress">An address of the client, whose host name certificates may require.</param>
    INodeTunnel TunnelTo(FoundNode node, string? clientAddress);

    /// <summary>Returns an address at which clients reach a port of the container, until the command ends.</summary>
    /// <param name="host">A name of the container in its own networks.</param>
    /// <param name="mayMove">True if the address must stay valid when the container gets another address.</param>
    Task<string> ReachAsync(string host, int port, bool mayMove);

    /// <summary>Returns true if clients would use a published port that changes when the container restarts.</summary>
    bool HasRandomPort(int port) => false;

    /// <summary>Returns true if a client's address is a tunnel of the harness into this container.</summary>
    bool IsTunnel(string address) => false;

    /// <summary>Returns the text of a small file in the container, or null if it cannot be read.</summary>
    Task<string?> ReadAsync(string path);
}

/// <summary>A running container that <c>--compose</c> or <c>--containers</c> names.</summary>
/// <param name="Commands">The command lines of its processes. They may hold passwords, so never show them.</param>
internal sealed partial record NamedContainer(string Id, string Name, IReadOnlyList<string> Commands) : IServerContainer
{
    private static readonly Regex PortSetting = After(server => server.PortPrefix, @"\d+");
    private static readonly Regex DirectorySetting = After(server => server.DirectoryPrefix, @"/\S*");

    /// <summary>The name of its service if no other container has that, and otherwise its own name.</summary>
    public string ShortName { get => field ?? Name; init; }

    /// <summary>Its service, aliases, host name and IP addresses, by which other containers reach it.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Its environment, as NAME=VALUE. This may hold passwords too.</summary>
    public IReadOnlyList<string> Variables { get; init; } = [];

    /// <summary>The words with which it was started. Redis overwrites those of its process.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The TCP ports that it exposes or publishes, by their numbers inside it.</summary>
    public IReadOnlyList<int> Ports { get; init; } = [];

    /// <summary>True if <c>--containers</c> names it.</summary>
    public bool IsChosen { get; init; }

    /// <summary>The port that follows its name in <c>--containers</c>, or null.</summary>
    public int? GivenPort { get; init; }

    /// <summary>True if it keeps a directory for temporary files in memory.</summary>
    public bool HasTemporaryTmpfs { get; init; }

    /// <summary>True if Docker starts it again after it exits.</summary>
    public bool HasRestartPolicy { get; init; }

    public required IContainerDoor Door { get; init; }

    public bool IsSentinel => Commands.Any(RunsSentinel);

    public bool IsPatroni => Commands.Any(command => Patroni().IsMatch(command));

    public bool IsCoordinator => IsSentinel || Commands.Any(command =>
        ProgramOf(command) is "etcd" or "consul" or "garbd"
        || command.Contains("org.apache.zookeeper.server", StringComparison.Ordinal));

    /// <summary>True if it runs a balancer or a pooler that is common in front of databases.</summary>
    public bool IsProxy => Commands.Any(command =>
        ProgramOf(command) is "haproxy" or "pgbouncer" or "pgpool" or "pgcat" or "odyssey" or "proxysql" or "maxscale"
            or "mysqlrouter"
        || command.Contains("supavisor", StringComparison.Ordinal));

    public int SentinelPort => PortIn(Commands.Where(RunsSentinel)) ?? 26379;

    /// <summary>The server's data directory, if its command line or environment gives one.</summary>
    public string? ConfiguredDirectory(KnownServer server)
    {
        var commands = CommandsOf(server.Programs).ToList();
        var match = commands.Concat(Variables)
            .Select(text => DirectorySetting.Match(text)).FirstOrDefault(each => each.Success);
        return match?.Groups[1].Value ?? commands.Select(server.DefaultDirectoryOf).OfType<string>().FirstOrDefault();
    }

    public bool Runs(IReadOnlyList<string> programs) => CommandsOf(programs).Any();

    public bool IsCalled(string host) => Hosts.Append(Name).Contains(host, StringComparer.OrdinalIgnoreCase);

    public Task<string?> ReadAsync(string path) => Door.ReadAsync(path);

    public string? Variable(string name) =>
        Variables.LastOrDefault(each => each.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..]
            is [_, ..] value ? value : null;

    /// <summary>Returns the port in the server's command line or environment, or null if they have none.</summary>
    public int? ConfiguredPort(IReadOnlyList<string> programs) => PortIn(CommandsOf(programs).Concat(Variables));

    private IEnumerable<string> CommandsOf(IReadOnlyList<string> programs) =>
        Commands.Where(command => programs.Contains(ProgramOf(command)) && !RunsSentinel(command));

    private static int? PortIn(IEnumerable<string> texts)
    {
        var match = texts.Select(text => PortSetting.Match(text)).FirstOrDefault(each => each.Success);
        return ushort.TryParse(match?.Groups[1].Value, CultureInfo.InvariantCulture, out var port) ? port : null;
    }

    private static string ProgramOf(string command) => command.Split(' ')[0].Split('/')[^1];

    private static bool RunsSentinel(string command) =>
        command.Split(' ').Any(word => word is "[sentinel]" or "--sentinel")
        || ProgramOf(command) is "redis-sentinel" or "valkey-sentinel";

    private static Regex After(Func<KnownServer, string> prefix, string value) =>
        new($"(?:{string.Join('|', KnownServer.All.Select(prefix))})({value})");

    [GeneratedRegex(@"(?:^|[ /])patroni(?:\.py)?(?: |$)")]
    private static partial Regex Patroni();
}
