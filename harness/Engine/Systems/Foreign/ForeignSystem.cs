using System.Globalization;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Systems.Foreign;

/// <summary>A store of others under the same load, faults and checks as ours: a file describes it.</summary>
/// <param name="file">The description.</param>
/// <param name="program">Program of its nodes in place of the one described; null: that one.</param>
internal sealed class ForeignSystem(SystemFile file, string? program = null) : SystemDescription, INodeNeeds
{
    private static readonly TimeSpan FormingLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly string _program = program ?? file.Program;
    private readonly string? _found = Find(program ?? file.Program, file);

    /// <summary>The description.</summary>
    public SystemFile File => file;

    /// <summary>Where relative paths begin that stand in the description.</summary>
    private string Here => HereOf(file);

    /// <inheritdoc/>
    public override string Name => file.Name;

    /// <inheritdoc/>
    public override string? SourceFile => file.Path;

    /// <inheritdoc/>
    public override string? SourceText => file.Text;

    /// <inheritdoc/>
    public override string Kind => file.About;

    /// <inheritdoc/>
    public override SystemFacts Facts => new()
    {
        Title = file.Title, IsLinearizable = file.IsLinearizable, HasLeader = file.Leader is not null,
        HidesStored = true, Notes = file.Notes,
    };

    /// <inheritdoc/>
    public override IReadOnlyList<Durability> DurabilityLevels =>
        [.. file.Levels.Select(level => DurabilityWords.Parse(level.Level)!.Value)];

    /// <inheritdoc/>
    public override int MostNodes => file.MostNodes;

    /// <inheritdoc/>
    public override bool CanBeContained =>
        file.Files.Count + file.Beside.Count == 0 && file.Shell is null && file.MostNodes > 0;

    /// <inheritdoc/>
    public override bool NeedsNodes => file.Client.Command.Count == 0;

    /// <inheritdoc/>
    public override bool CanScan => ForeignClients.CanScan(file.Client.Kind);

    /// <inheritdoc/>
    public override bool CanBeCutOff => OperatingSystem.IsLinux() && file.Texts.Any(Blanks.SaysReach);

    /// <inheritdoc/>
    public override string? Program => _found ?? _program;

    /// <inheritdoc/>
    public override string? Image => file.Image;

    /// <inheritdoc/>
    public override string? Missing
    {
        get
        {
            var client = file.Client.Command.FirstOrDefault();
            string?[] programs =
            [
                .. file.Beside.Values.Select(words => words.FirstOrDefault()), file.Ready.Program,
                file.Leader?.Program, .. file.Once.Select(step => step.Question.Program),
                client is null ? null : Find(client, file) ?? client,
            ];
            var missing = programs.OfType<string>().Prepend(_found ?? _program)
                .Select(needed => needed.Replace("{here}", Here, StringComparison.Ordinal))
                .Where(needed => needed.Length > 0 && !needed.Contains('{', StringComparison.Ordinal))
                .FirstOrDefault(needed => ProgramSearch.Find(needed, Here) is null);
            if (missing is null)
            {
                return null;
            }

            if (NotAllowed(missing) is { } path)
            {
                return $"{path} may not be executed; allow it with: chmod +x {ShellWord.Quote(path)}";
            }

            var isClient = missing != _program
                && missing == client?.Replace("{here}", Here, StringComparison.Ordinal);
            return $"there is no program '{missing}'"
                + (missing.Contains('/', StringComparison.Ordinal) ? " that can be started" : " on the PATH")
                + (file.Install is { } how && !isClient ? $"; install it with: {how}" : "")
                + (missing == _program ? "; or name it with --node-program" : "");
        }
    }

    /// <inheritdoc/>
    public override async Task<string?> VersionAsync(CancellationToken cancel)
    {
        if (file.Version.Count == 0 || _found is not { } found)
        {
            return null;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(AskLimit);
        using var http = ForeignProbe.NewHttp();
        try
        {
            var answer = await NodeQuestion.Of([found, .. file.Version])
                .AskAsync(http, new Dictionary<string, string>(), limit.Token).ConfigureAwait(false);
            return answer.Text?.Trim().Split('\n')[0].TrimEnd();
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public override INodeNeeds Needs => this;

    /// <inheritdoc/>
    public IReadOnlyList<string> MorePorts => Blanks.Ports(file.Texts);

    /// <inheritdoc/>
    public override IEnumerable<string> Arguments(NodeStart node) => Filled(
        [.. file.Arguments, .. file.Levels.First(level => level.Level == node.Durability).Arguments], node);

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string?> Environment(NodeStart node)
    {
        var values = Filling(node.Places, node.Node, node.DataFolder, node.Seed);
        return file.Environment.ToDictionary(
            v => v.Key, v => v.Value is null ? null : Blanks.Fill(v.Value, values), StringComparer.Ordinal);
    }

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Files(NodeStart node)
    {
        var values = Filling(node.Places, node.Node, node.DataFolder, node.Seed);
        return file.Files.ToDictionary(f => f.Key, f => Blanks.Fill(f.Value, values), StringComparer.Ordinal);
    }

    /// <inheritdoc/>
    public string? Shell(NodeStart node) => file.Shell is { } line ? Filled([line], node)[0] : null;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Beside(NodeStart node) =>
        file.Beside.ToDictionary(
            b => b.Key, b => ProgramSearch.Command(Filled(b.Value, node), Here), StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<string?> FormAsync(IReadOnlyList<NodePlace> places, CancellationToken cancel)
    {
        using var http = ForeignProbe.NewHttp();
        foreach (var (number, step) in file.Once.Index())
        {
            for (var node = 0; node < places.Count; node++)
            {
                if (step.Concerns(node)
                    && await AskUntilAsync(step.Question, http, Filling(places, node), cancel)
                        .ConfigureAwait(false) is { } last)
                {
                    return string.Create(CultureInfo.InvariantCulture,
                        $"n{node} did not do step {number + 1} of 'once' within {FormingLimit.TotalSeconds} s: {last}");
                }
            }
        }

        return null;
    }

    /// <summary>Never asked: nodes of others are asked by where they listen.</summary>
    public override INodeProbe CreateProbe(string? certificates = null) => CreateProbe([], certificates);

    /// <inheritdoc/>
    public override INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null) =>
        new ForeignProbe(file.Ready, file.Leader, places.Index().ToDictionary(
            place => place.Item.Address,
            place => (IReadOnlyDictionary<string, string>)Filling(places, place.Index),
            StringComparer.Ordinal));

    /// <inheritdoc/>
    public override IKvClient Connect(KvClientOptions options, SystemSettings settings) =>
        Connect(options, settings, new Dictionary<string, IReadOnlyList<string>>());

    /// <inheritdoc/>
    public override IKvClient Connect(
        KvClientOptions options, SystemSettings settings,
        IReadOnlyDictionary<string, IReadOnlyList<string>> further)
    {
        var values = Filling(NodePlace.Of(options.Nodes), 0);
        foreach (var (port, addresses) in further)
        {
            values[Blanks.All + port] = string.Join(',', addresses);
        }

        try
        {
            return ForeignClients.Connect(new ForeignClientOptions
            {
                Kind = file.Client.Kind,
                Nodes = options.Nodes,
                MaxInFlight = options.MaxInFlight,
                Seed = options.Seed,
                Program = file.Client.Command.FirstOrDefault() is { } name
                    ? Find(Blanks.Fill(name, values), file) ?? name : null,
                Arguments = [.. file.Client.Command.Skip(1).Select(word => Blanks.Fill(word, values))],
                Settings = file.Client.Settings.ToDictionary(s => s.Key, s => Blanks.Fill(s.Value, values)),
            });
        }
        catch (ForeignClientException e)
        {
            throw new UsageException(e.Message);
        }
    }

    private static string HereOf(SystemFile file) =>
        Path.GetDirectoryName(file.Path) ?? System.Environment.CurrentDirectory;

    /// <summary>
    /// A program's whole path; a name that is nowhere on the PATH may be that of one beside the description.
    /// </summary>
    private static string? Find(string program, SystemFile file) => ProgramSearch.Find(program, HereOf(file))
        ?? (file.Path is null ? null : ProgramSearch.Find("{here}/" + program, HereOf(file)));

    /// <summary>The path of a program that is there but lacks the right to execute.</summary>
    private string? NotAllowed(string program)
    {
        var path = Path.GetFullPath(program, Here);
        var isMeant = program.Contains('/', StringComparison.Ordinal) || file.Path is not null;
        return isMeant && !OperatingSystem.IsWindows() && System.IO.File.Exists(path) ? path : null;
    }

    private static async Task<string?> AskUntilAsync(
        NodeQuestion question, HttpClient http, IReadOnlyDictionary<string, string> node,
        CancellationToken cancel)
    {
        var begun = TimeProvider.System.GetTimestamp();
        var last = "it did not answer";
        while (TimeProvider.System.GetElapsedTime(begun) < FormingLimit)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(AskLimit);
            try
            {
                var answer = await question.AskAsync(http, node, limit.Token).ConfigureAwait(false);
                if (answer.IsYes)
                {
                    return null;
                }

                last = answer.Text?.ReplaceLineEndings(" ").Trim() is { Length: > 0 } text
                    ? "it said " + (text.Length > 200 ? text[..200] + "..." : text) : last;
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // Asked again.
            }

            await Task.Delay(Pause, cancel).ConfigureAwait(false);
        }

        return last;
    }

    private IReadOnlyList<string> Filled(IReadOnlyList<string> words, NodeStart node)
    {
        var values = Filling(node.Places, node.Node, node.DataFolder, node.Seed);
        return [.. words.Select(word => Blanks.Fill(word, values))];
    }

    /// <summary>What fills the blanks of a node.</summary>
    private Dictionary<string, string> Filling(
        IReadOnlyList<NodePlace> places, int node, string data = "", ulong seed = 0)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        if (places.Count > 0)
        {
            values = Own(places, node);
            foreach (var (name, value) in Own(places, 0))
            {
                values[Blanks.First + name] = value;
            }

            values["cluster"] = "testbed-" + NodePlace.PortOf(places[0].Address);
        }

        values["data"] = data;
        values["here"] = Here;
        values["program"] = _found ?? _program;
        values["seed"] = seed.ToString(CultureInfo.InvariantCulture);
        values["count"] = places.Count.ToString(CultureInfo.InvariantCulture);
        values["majority"] = ((places.Count / 2) + 1).ToString(CultureInfo.InvariantCulture);
        values["nodes"] = string.Join(',', places.Select(place => place.Address));
        values["peers"] = string.Join(
            ',', places.Select((_, peer) => Blanks.Fill(file.Peer, Own(places, peer))));
        return values;
    }

    private static Dictionary<string, string> Own(IReadOnlyList<NodePlace> places, int node)
    {
        var place = places[node];
        var values = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["id"] = node.ToString(CultureInfo.InvariantCulture),
            ["name"] = string.Create(CultureInfo.InvariantCulture, $"n{node}"),
            ["host"] = NodePlace.HostOf(place.Address),
            ["listen"] = place.Listen ?? NodePlace.HostOf(place.Address),
            ["port"] = NodePlace.PortOf(place.Address),
            ["reach"] = place.Reach,
            ["reach_host"] = NodePlace.HostOf(place.Reach),
            ["reach_port"] = NodePlace.PortOf(place.Reach),
        };
        foreach (var (name, port) in place.Ports)
        {
            values[name + "_port"] = port.ToString(CultureInfo.InvariantCulture);
        }

        return values;
    }
}
