using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Clusters;

/// <summary>Lets probes reach a node. The address is valid once the tunnel has been prepared.</summary>
internal interface INodeTunnel : IAsyncDisposable
{
    string Address { get; }

    Task PrepareAsync();
}

/// <summary>A running container that <c>--compose</c> or <c>--containers</c> names.</summary>
/// <param name="Commands">The command lines of its processes. They may hold passwords, so never show them.</param>
internal sealed partial record NamedContainer(string Id, string Name, IReadOnlyList<string> Commands)
{
    /// <summary>Its environment, as NAME=VALUE. This may hold passwords too.</summary>
    public IReadOnlyList<string> Variables { get; init; } = [];

    /// <summary>True if <c>--containers</c> names it.</summary>
    public bool IsChosen { get; init; }

    /// <summary>The port that follows its name in <c>--containers</c>, or null.</summary>
    public int? GivenPort { get; init; }

    /// <summary>Returns the port inside the container that a client's address leads to, or null.</summary>
    public required Func<string, int?> PortBehind { get; init; }

    public required Func<FoundNode, INodeTunnel> TunnelTo { get; init; }

    public bool IsCoordinator => Commands.Any(command =>
        IsSentinel(command) || ProgramOf(command) is "etcd" or "consul" or "garbd"
        || command.Contains("org.apache.zookeeper.server", StringComparison.Ordinal));

    public bool Runs(IReadOnlyList<string> programs) => CommandsOf(programs).Any();

    /// <summary>Returns the port in the server's command line or environment, or null if they have none.</summary>
    public int? ConfiguredPort(IReadOnlyList<string> programs)
    {
        var match = CommandsOf(programs).Concat(Variables)
            .Select(text => PortSetting().Match(text)).FirstOrDefault(each => each.Success);
        return ushort.TryParse(match?.Groups[1].Value, CultureInfo.InvariantCulture, out var port) ? port : null;
    }

    private IEnumerable<string> CommandsOf(IReadOnlyList<string> programs) =>
        Commands.Where(command => programs.Contains(ProgramOf(command)) && !IsSentinel(command));

    private static string ProgramOf(string command) => command.Split(' ')[0].Split('/')[^1];

    private static bool IsSentinel(string command) => command.Split(' ').Any(word => word is "[sentinel]" or "--sentinel")
        || ProgramOf(command) is "redis-sentinel" or "valkey-sentinel";

    // Redis replaces its command line with "redis-server *:6379".
    [GeneratedRegex(@"(?: --port[ =]| -p | port=|^\S+-server \S+:|^PGPORT=|^MYSQL_TCP_PORT=)(\d+)")]
    private static partial Regex PortSetting();
}
