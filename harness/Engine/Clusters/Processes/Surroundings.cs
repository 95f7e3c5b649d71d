using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Systems;
using Testbed.Reports;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// What a cluster of others has besides the processes of its nodes: where each listens, what it starts with,
/// and the programs beside it.
/// </summary>
internal sealed class Surroundings
{
    /// <summary>Tells the link proxy whose a process is: the node, or a program beside it.</summary>
    private const string NodeVariable = "TESTBED_NODE";

    private const string PortInUse = "address already in use";

    private readonly ClusterOptions _options;
    private readonly INodeNeeds _needs;
    private volatile IReadOnlyList<NodeProcess> _beside = [];
    private string? _version;

    /// <summary>Plans it; nothing runs yet.</summary>
    /// <param name="options">The cluster.</param>
    /// <param name="needs">What its nodes need.</param>
    /// <param name="places">Where they listen.</param>
    /// <param name="links">The links between them, where the link proxy carries them; null: it does not.</param>
    public Surroundings(
        ClusterOptions options, INodeNeeds needs, IReadOnlyList<NodePlace> places, LinkPlan? links)
    {
        _options = options;
        _needs = needs;
        Places = links is null ? places
            : [.. places.Select((place, node) => place with { Reach = links.NodeView(node)[node] })];
    }

    /// <summary>Where every node listens.</summary>
    public IReadOnlyList<NodePlace> Places { get; }

    /// <summary>See <see cref="ICluster.FurtherAddresses"/>.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> FurtherAddresses =>
        _needs.MorePorts.ToDictionary(
            port => port,
            port => (IReadOnlyList<string>)[.. Places.Select(place => Ports.Loopback(place.Ports[port]))],
            StringComparer.Ordinal);

    /// <summary>The programs beside the nodes, for those who end what is left over.</summary>
    public IEnumerable<(int Pid, string? StartToken)> Processes =>
        _beside.Select(program => (program.Pid, program.StartToken));

    /// <summary>What is worth keeping of the program.</summary>
    public IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>
    {
        ["program"] = _options.System.Program ?? "", ["version"] = _version ?? "",
    };

    /// <summary>Where nodes listen that were given these addresses.</summary>
    /// <param name="needs">What they need.</param>
    /// <param name="direct">One for the clients of each node.</param>
    /// <param name="further">As many for each node as it needs further ports.</param>
    public static IReadOnlyList<NodePlace> PlacesOf(
        INodeNeeds needs, IReadOnlyList<string> direct, IReadOnlyList<string> further)
    {
        var more = needs.MorePorts;
        return
        [
            .. direct.Select((address, node) =>
            {
                var ports = more.Index().ToDictionary(
                    port => port.Item, port => Ports.Of(further[(node * more.Count) + port.Index]));
                return new NodePlace
                {
                    Address = address, Ports = ports,
                    Reach = ports.TryGetValue(INodeNeeds.PeerPort, out var peer)
                        ? Ports.Loopback(peer) : address,
                };
            }),
        ];
    }

    /// <summary>How to start a node; its files are there afterwards.</summary>
    public ProcessStartInfo StartInfo(string program, int node, string logFile)
    {
        var start = StartOf(node);
        Write(_needs.Files(start), start.DataFolder);
        string[] words = [program, .. _options.System.Arguments(start)];
        return StartInfo(
            _needs.Shell(start) is { } line ? ["sh", "-c", line, "sh", .. words] : words, start, logFile);
    }

    /// <summary>
    /// Does what has to be done once all nodes have started, and starts the programs beside them. Throws
    /// <see cref="ClusterStartException"/> with one line.
    /// </summary>
    public async Task BeginAsync(Action<int, string> ended, CancellationToken cancel)
    {
        _version = await _options.System.VersionAsync(cancel).ConfigureAwait(false);
        if (await _needs.FormAsync(Places, cancel).ConfigureAwait(false) is { } failure)
        {
            throw new ClusterStartException(failure);
        }

        for (var node = 0; node < Places.Count; node++)
        {
            var start = StartOf(node);
            foreach (var (name, words) in _needs.Beside(start))
            {
                var file = Path.Combine(_options.LogFolder, $"{NameOf(node)}-{name}.log");
                var program = new NodeProcess(LinkProxy.Index, "", file, $"{name} of {NameOf(node)}");
                _beside = [.. _beside, program];
                try
                {
                    program.Launch(StartInfo(words, start, file), ended);
                }
                catch (Win32Exception e)
                {
                    throw new ClusterStartException($"{program.Name} could not be started: {e.Message}");
                }

                program.MarkUp();
            }
        }
    }

    /// <summary>A program beside a node that has ended already, in one line; null: none has.</summary>
    public string? Gone() => _beside.FirstOrDefault(program => program.State == NodeState.Down) is { } gone
        ? $"{gone.Name} ended again: {NodeProcess.ExitText(gone.ExitCode)}; its log ends with: {gone.LastLogLine()}"
        : null;

    /// <summary>
    /// True when a program beside a node ended because another process had one of its ports.
    /// </summary>
    public bool HasLostPort => _beside.Any(LostPort);

    /// <summary>True when a node ended because another process had one of its ports.</summary>
    public static bool LostPort(NodeProcess node) => node.State == NodeState.Down
        && LogTail.Read(node.LogFile).Contains(PortInUse, StringComparison.OrdinalIgnoreCase);

    /// <summary>Ends the programs beside the nodes.</summary>
    public Task EndAsync() => Task.WhenAll(_beside.Select(program => program.DisposeAsync()));

    private static string NameOf(int node) => LinkPlan.NodeName(node);

    private NodeStart StartOf(int node) => new()
    {
        Node = node,
        Addresses = [.. Places.Select(place => place.Address)],
        Places = Places,
        Layout = new ClusterLayout(_options.Nodes, _options.DataElements, _options.Settings),
        Durability = _options.Durability,
        DataFolder = Path.Combine(_options.DataFolder, NameOf(node)),
        Seed = _options.Seed,
        Metrics = "off",
        EndsWithParent = _options.TieToParent,
    };

    private ProcessStartInfo StartInfo(IReadOnlyList<string> words, NodeStart start, string logFile)
    {
        _options.Tell($"{NameOf(start.Node)}: {string.Join(' ', words.Select(ShellWord.Quote))}");
        var info = NodeProgram.StartInfo(words, logFile, _options.TieToParent, _options.ClusterName);
        info.WorkingDirectory = start.DataFolder;
        info.Environment[NodeVariable] = NameOf(start.Node);
        foreach (var (name, value) in _needs.Environment(start).OrderBy(v => v.Value is not null))
        {
            if (value is not null)
            {
                info.Environment[name] = value;
                continue;
            }

            foreach (var taken in info.Environment.Keys.Where(known => name.EndsWith('*')
                ? known.StartsWith(name[..^1], StringComparison.Ordinal) : known == name).ToList())
            {
                info.Environment.Remove(taken);
            }
        }

        return info;
    }

    /// <summary>A node that starts again keeps what it has made of its files.</summary>
    private static void Write(IReadOnlyDictionary<string, string> files, string folder)
    {
        foreach (var (name, text) in files)
        {
            var path = Path.Combine(folder, name);
            if (!File.Exists(path))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path) ?? folder);
                File.WriteAllText(path, text, new UTF8Encoding(false));
            }
        }
    }
}
