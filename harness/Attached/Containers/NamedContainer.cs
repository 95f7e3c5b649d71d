using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using static Testbed.Harness.Attached.Containers.CommandLines;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Lets probes reach a node. The address is valid once the tunnel has been prepared.</summary>
internal interface INodeTunnel : IAsyncDisposable
{
    string Address { get; }

    Task PrepareAsync();

    /// <summary>Lets the system's client describe the server at the other end.</summary>
    Task<ServerDescription> DescribeAsync(SystemDescription system, Detail detail, CancellationToken cancel) =>
        system.DescribeServerAsync(Address, detail, cancel);

    /// <summary>Returns a clause on TLS that explains why the server did not respond, or null.</summary>
    async Task<string?> TlsMismatchAsync(SystemDescription system, CancellationToken cancel)
    {
        // The SQL drivers negotiate TLS within their protocols, and report a mismatch themselves.
        var security = system.Client.Kind?.Server is { Scheme.IsSql: false } ? system.File?.Security() : null;
        var mismatch = security is null ? null : await security.TlsMismatchAsync(Address, hasFailed: true, cancel);
        return mismatch?.Replace(Address, "it", StringComparison.Ordinal);
    }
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

    /// <summary>
    /// Returns null if an address that no container was given is in one of the project's own networks, and can be
    /// reached from here. It is then a virtual address. Otherwise returns a clause that says why it cannot be used.
    /// </summary>
    Task<string?> WhyNotVirtualAsync(IPAddress address) => Task.FromResult<string?>(AppConnection.Outside);

    /// <summary>
    /// Returns the text of a small file in the container, or null if the platform finds none. Throws
    /// <see cref="IOException"/> if it cannot be read.
    /// </summary>
    Task<string?> ReadAsync(string path);
}

/// <summary>
/// A running container that <c>--compose</c>, <c>--containers</c> or <c>--service</c> names. A Kubernetes Service
/// counts as a container without processes.
/// </summary>
/// <param name="Commands">The command lines of its processes. They may hold passwords, so never show them.</param>
internal sealed record NamedContainer(string Id, string Name, IReadOnlyList<string> Commands) : IServerContainer
{
    /// <summary>The balancers and poolers that are common in front of databases.</summary>
    public static readonly string[] Proxies =
        ["haproxy", .. Companions.All.SelectMany(each => each.Proxies)];

    private static readonly string[] Coordinators = ["consul", .. Companions.All.SelectMany(each => each.Coordinators)];

    /// <summary>The reason why each file could not be read. It is null for a file that was not found.</summary>
    private readonly ConcurrentDictionary<string, string?> _unread = new();

    public IReadOnlyList<string> Commands { get; } = [.. Commands.Select(WithoutEmulator)];

    public string? Image { get; init; }

    /// <summary>The time since it was started.</summary>
    public TimeSpan Age { get; init; } = TimeSpan.MaxValue;

    /// <summary>The name of its service if no other container has that, and otherwise its own name.</summary>
    public string ShortName { get => field ?? Name; init; }

    /// <summary>
    /// Its name in addresses. That is its short id if no host may have its name, which may be too long.
    /// </summary>
    public string Host =>
        Uri.CheckHostName(ShortName) == UriHostNameType.Dns ? ShortName : Id[..Math.Min(12, Id.Length)];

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

    /// <summary>The name of its Pod, whose other containers share its addresses. Null in Docker.</summary>
    public string? Pod { get; init; }

    /// <summary>The time that its Pod may take to shut down.</summary>
    public TimeSpan GracePeriod { get; init; }

    /// <summary>The logins that the platform keeps for its server, outside the container.</summary>
    public IReadOnlyList<FoundLogin> Logins { get; init; } = [];

    /// <summary>The name of the only other server to which the platform sees it connected, or null.</summary>
    public string? Upstream { get; init; }

    public bool IsService { get; init; }

    /// <summary>Null unless it is the Service of <c>--service</c>.</summary>
    public ServiceEntry? Entry { get; init; }

    public required IContainerDoor Door { get; init; }

    public bool IsSentinel => Commands.Any(RunsSentinel);

    /// <summary>True if its grace period is tiny, or its process 1 is a shell, which passes no SIGTERM on.</summary>
    public bool MayEndAbruptly => GracePeriod < TimeSpan.FromSeconds(5)
        || CommandLines.ProgramOf(Commands is [var first, ..] ? first : "") is "sh" or "bash" or "ash" or "dash";

    /// <inheritdoc cref="Companions.RunsMonitor"/>
    public bool IsMonitor => Companions.All.Any(each => each.RunsMonitor(this));

    public bool IsCoordinator =>
        IsSentinel || IsMonitor || Runs(Coordinators) || Mentions("org.apache.zookeeper.server");

    public bool IsProxy => Entry is not null
        || Runs(Proxies) || Companions.All.SelectMany(each => each.InterpretedProxies).Any(Mentions);

    /// <summary>False for the parts of any database, and for an exporter of metrics, which watches one node.</summary>
    public bool MayBeApplication => !KnownServer.All.Any(MayLeadTo) && !IsCoordinator && !Mentions("exporter");

    /// <summary>Throws unless <see cref="IsSentinel"/>.</summary>
    public int SentinelPort
    {
        get
        {
            var server = Commands.Select(ServerWatchedBy).OfType<KnownServer>().First();
            return PortOf(SettingIn(Commands.Where(RunsSentinel), server.PortPrefix, @"\d+"))
                ?? server.Sentinels!.DefaultPort;
        }
    }

    /// <summary>The server's data directory, if its command line or environment gives one.</summary>
    public string? ConfiguredDirectory(KnownServer server)
    {
        var commands = CommandsOf(server.Programs).ToList();
        var variable = server.DirectoryVariable is { } name && Variable(name) is ['/', ..] path ? path : null;
        return SettingIn(commands, server.DirectoryPrefix, @"/\S*") ?? variable
            ?? commands.Select(server.DefaultDirectoryOf).OfType<string>().FirstOrDefault();
    }

    public bool Runs(IReadOnlyList<string> programs) => CommandsOf(programs).Any();

    /// <summary>
    /// Returns true if both the container's own command and a running process have an option. One that only a process
    /// has was added by an entry point, which may do so just for the first start.
    /// </summary>
    public bool StartsAlwaysWith(string option) =>
        Mentions(option) && Arguments.Any(word => word.Contains(option, StringComparison.Ordinal));

    /// <summary>Ends a name in Kubernetes at "svc", since each cluster chooses the domain that follows.</summary>
    public static string WithoutClusterDomain(string host) =>
        host.Split(".svc.") is [var name, _] ? name + ".svc" : host;

    public bool IsCalled(string host) => Hosts.Append(Name).Append(Host)
        .Intersect([host, WithoutClusterDomain(host)], StringComparer.OrdinalIgnoreCase).Any();

    public bool MayLeadTo(KnownServer server) =>
        Runs([.. server.Programs, .. server.Routers]) || IsProxy || (IsSentinel && server.Sentinels is not null);

    public async Task<string?> ReadAsync(string path)
    {
        try
        {
            var text = await Door.ReadAsync(path);
            return text ?? (_unread[path] = null);
        }
        catch (IOException e)
        {
            _unread[path] = e.Message;
            return null;
        }
    }

    /// <summary>Returns a sentence for each file that was asked for, but could not be read.</summary>
    /// <param name="withMissing">False to omit those that were not found, since a script may only mention one.</param>
    public IEnumerable<string> UnreadFiles(bool withMissing) =>
        from file in _unread
        where withMissing || file.Value is not null
        orderby file.Key
        select $"could not read {file.Key} in {ShortName}: {file.Value ?? "it is missing, or in a tmpfs"}";

    public string? Variable(string name) =>
        Variables.LastOrDefault(each => each.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..]
            is [_, ..] value ? value : null;

    /// <summary>Returns the port in the server's command line or in its own variables, or null.</summary>
    public int? ConfiguredPort(KnownServer server) =>
        PortOf(SettingIn(CommandsOf([.. server.Programs, .. server.Routers]), server.PortPrefix, @"\d+"))
        ?? server.PortVariables.Select(name => PortOf(Variable(name)?.Split(':')[^1].TrimEnd('/')))
            .FirstOrDefault(port => port is not null);

    private IEnumerable<string> CommandsOf(IReadOnlyList<string> programs) =>
        Commands.Where(command => programs.Contains(ProgramOf(command)) && !RunsSentinel(command));

    private static int? PortOf(string? text) =>
        ushort.TryParse(text, CultureInfo.InvariantCulture, out var port) ? port : null;

    private static string? SettingIn(IEnumerable<string> commands, string prefix, string value) => commands
        .Select(command => Regex.Match(command, $"(?:{prefix})({value})"))
        .FirstOrDefault(match => match.Success)?.Groups[1].Value;

    private bool Mentions(string text) => Commands.Any(command => command.Contains(text, StringComparison.Ordinal));

    private static bool RunsSentinel(string command) => ServerWatchedBy(command) is not null;

    private static KnownServer? ServerWatchedBy(string command) => KnownServer.All.FirstOrDefault(server =>
        server.Sentinels is { } sentinels
        && (sentinels.Programs.Contains(ProgramOf(command)) || command.Split(' ').Any(sentinels.ModeWords.Contains)));
}
