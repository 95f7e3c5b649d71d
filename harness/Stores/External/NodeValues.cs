using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// The placeholder values for one node. If no node addresses are given, only the values common to all nodes are set.
/// </summary>
internal sealed class NodeValues
{
    private readonly SystemFile _file;
    private readonly IReadOnlyList<NodePlace> _places;
    private readonly int _node;
    private readonly Dictionary<string, string> _values;
    private readonly Dictionary<string, string[]> _lists;

    public NodeValues(
        SystemFile file, string program, IReadOnlyList<NodePlace> places, int node = 0, string? data = null,
        ulong seed = 0)
    {
        _file = file;
        _places = places;
        _node = node;
        if (places.ElementAtOrDefault(node) is { IsAddressOnly: false })
        {
            UnsetVariables = [.. file.Start.Environment.Where(each => each.Value is null).Select(each => each.Key)];
        }

        Place = places.ElementAtOrDefault(node);
        var all = places.Select((place, index) => Own(place, index, places.Count)).ToList();
        _lists = new() { ["nodes"] = [.. places.Select(place => place.Address)] };
        _values = new(all.ElementAtOrDefault(node) ?? Common())
        {
            ["data"] = data ?? Place?.DataDirectory ?? "",
            ["program"] = program,
            ["seed"] = Text(seed),
            ["count"] = Text(places.Count),
            ["majority"] = Text((places.Count / 2) + 1),
            ["nodes"] = string.Join(',', _lists["nodes"]),
        };
        foreach (var (name, value) in all.FirstOrDefault() ?? [])
        {
            _values[Placeholders.First + name] = value;
        }

        if (places is [var first, ..])
        {
            // Setup steps must use the same name as the nodes, which do not see forwarded ports.
            _values["cluster"] = "testbed-" + NodePlace.PortOf((first.Forwarding?.Inside ?? first).Address);
        }

        // Define {peers} and {others} only if their template can be expanded. It may refer to an extra port, which is
        // not known to clients or for attached nodes.
        var peers = file.Start.Peers;
        if (all.TrueForAll(peer => Placeholders.Names(peers.Each + peers.Self).All(peer.ContainsKey)))
        {
            int[] members =
                [.. Enumerable.Range(0, all.Count).Where(index => index == node || !places[index].IsRemoved)];
            var entries = _lists["peers"] =
                [.. members.Select(index => Placeholders.Expand(index == node ? peers.Self : peers.Each, all[index]))];
            _lists["others"] = [.. entries.Where((_, at) => members[at] != node)];
            _values["peers"] = string.Join(peers.Separator, entries);
            _values["others"] = string.Join(peers.Separator, _lists["others"]);
        }
    }

    /// <summary>
    /// The environment variables to unset for probe commands. A variable that would misconfigure a node, such as
    /// PGDATABASE, would also affect the store's tools. Empty for attached nodes, where it may be set on purpose.
    /// </summary>
    public IReadOnlyList<string> UnsetVariables { get; } = [];

    /// <inheritdoc cref="SystemFile.LoginVariables"/>
    public IReadOnlyDictionary<string, string> LoginVariables => _file.LoginVariables;

    /// <summary>True if the client's login is a generated one, which has all privileges.</summary>
    public bool HasGeneratedLogin => _file.HasGeneratedLogin;

    public NodePlace? Place { get; }

    /// <summary>The client addresses of all nodes.</summary>
    public IReadOnlyList<string> Addresses => _lists["nodes"];

    private Dictionary<string, string> ClientSettings => field ??= ExpandClientSettings();

    private ExternalClientOptions ClientOptions => new()
    {
        IsAttached = Place!.IsAddressOnly, Time = _file.Time, Servers = _file.Servers,
        ReachAnnounced = _file.ReachAnnounced,
        Nodes = [Place.Address], Seed = 0, Directory = _file.Here, Settings = ClientSettings,
    };

    public string this[string name] { get => _values[name]; set => _values[name] = value; }

    public string Redact(string text) => _file.Secrets.Redactor.Redact(text);

    /// <summary>True if the store's description comes with the harness.</summary>
    public bool IsBundled => _file.Path is null;

    /// <summary>The client's knowledge of the store's servers, or null.</summary>
    public KnownServer? Server => _file.Client.Kind.Server;

    /// <summary>Connects to this node with the client's driver and settings.</summary>
    public INodeQueries OpenQueries()
    {
        // A description that replaces the client of a bundled store still inherits that store's queries.
        var open = _file.Client.Kind.OpenQueries ?? ExternalSystems.Find(_file.Like ?? "")?.File.Client.Kind.OpenQueries
            ?? throw new UsageException("'query' requires a client of kind postgres, mysql, mongodb or resp; use 'command'");
        return _file.Servers?.OpenQueries(_file.Client.Kind, ClientOptions) ?? open(ClientOptions);
    }

    /// <summary>Sends a probe to the <see cref="SystemFile.Servers"/>. Returns null in a real run.</summary>
    public Task<string>? SendToModel(string? request, CancellationToken cancel) =>
        _file.Servers?.SendAsync(_file.Client.Kind, ClientOptions, request, cancel);

    /// <inheritdoc cref="ClientKind.LoginText"/>
    public string? LoginText() => _file.Client.Kind.LoginText?.Invoke(ClientSettings);

    public void NarrowNodesTo(string address) => (_values["nodes"], _lists["nodes"]) = (address, [address]);

    public bool Covers(IEnumerable<string> texts) => texts.SelectMany(Placeholders.Names).All(_values.ContainsKey);

    /// <summary>
    /// Expands the placeholders in the text. Throws <see cref="UsageException"/> if one has no value.
    /// </summary>
    public string Expand(string text) => Placeholders.Expand(text, _values);

    /// <summary>Expands the placeholders in a pattern, escaping their values so that they match literally.</summary>
    public Regex Expand(Regex pattern)
    {
        var parts = Placeholders.Parts(pattern.ToString())
            .Select(part => part.IsPlaceholder ? Regex.Escape(Expand("{" + part.Text + "}")) : part.Text);
        var text = string.Concat(parts);
        return text == pattern.ToString() ? pattern : new Regex(text, pattern.Options, pattern.MatchTimeout);
    }

    /// <summary>
    /// Expands arguments. An argument with a list placeholder, such as <c>{nodes...}</c>, is repeated for each entry.
    /// </summary>
    public IReadOnlyList<string> Expand(IEnumerable<string> words) =>
    [
        .. words.SelectMany(word => Placeholders.Spread(word) is { } list && _lists.TryGetValue(list, out var entries)
            ? entries.Select(entry => Placeholders.Expand(word, new Dictionary<string, string>(_values) { [list + "..."] = entry }))
            : [Expand(word)]),
    ];

    /// <summary>Expands a command and resolves its program to a full path if possible.</summary>
    public IReadOnlyList<string> Command(IEnumerable<string> words)
    {
        if (_file.IsOfficialImage)
        {
            return SeenFromContainer().Expand(words);
        }

        return Expand(words) is [var name, ..] all ? [_file.Find(name, this["program"]) ?? name, .. all.Skip(1)] : [];
    }

    /// <summary>Returns these values with the nodes' own addresses in place of published ports.</summary>
    private NodeValues SeenFromContainer()
    {
        NodePlace[] places = [.. _places.Select(place => place.Forwarding?.Inside ?? place)];
        var inside = new NodeValues(_file, this["program"], places, _node, this["data"]);
        foreach (var (name, value) in _values)
        {
            inside._values.TryAdd(name, value);
        }

        return inside;
    }

    private static string Text(IFormattable number) => number.ToString(null, CultureInfo.InvariantCulture);

    /// <summary>Expands the client's settings for a probe, which needs no addresses of other nodes.</summary>
    private Dictionary<string, string> ExpandClientSettings()
    {
        var values = new NodeValues(_file, this["program"], [Place!]);
        foreach (var port in Placeholders.Ports(_file.Texts))
        {
            values[Placeholders.All + port] = "";
        }

        return _file.Client.Expand(values);
    }

    private Dictionary<string, string> Common() => new(_file.Variables) { ["here"] = _file.Here };

    private Dictionary<string, string> Own(NodePlace place, int node, int nodes) =>
        new(Common().Concat(place.Ports.ToDictionary(port => port.Key + "_port", port => Text(port.Value)))
            .Concat(Placeholders.ReachValues(place)))
        {
            ["id"] = Text(node),
            ["name"] = "n" + Text(node),
            ["role"] = _file.Start.RoleOf(node, nodes),
            ["host"] = NodePlace.HostOf(place.Address),
            ["listen"] = place.Listen ?? NodePlace.HostOf(place.Address),
            ["port"] = NodePlace.PortOf(place.Address),
            ["reach"] = place.Reach,
            ["reach_host"] = NodePlace.HostOf(place.Reach),
            ["reach_port"] = NodePlace.PortOf(place.Reach),
        };
}
