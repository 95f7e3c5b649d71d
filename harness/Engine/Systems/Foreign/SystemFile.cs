using System.Globalization;
using System.Text.Json;
using Testbed.Clients;
using Testbed.Workloads;

namespace Testbed.Harness.Systems.Foreign;

/// <summary>
/// A store of others, as a JSON file describes it (docs/SYSTEMS.md). Those that come with this program are
/// such files, too.
/// </summary>
internal sealed record SystemFile
{
    private const int MostBytes = 64 * 1024;
    private const int MostNodesOfAll = 32;
    private static readonly string[] KnownLevels = ["memory", "os", "fsync"];

    /// <summary>How commands, files and folders name it.</summary>
    public required string Name { get; init; }

    /// <summary>The whole text.</summary>
    public required string Text { get; init; }

    /// <summary>Where the file lies; null: it comes with this program.</summary>
    public string? Path { get; init; }

    /// <summary>How people write its name.</summary>
    public required string Title { get; init; }

    /// <summary>What it is, in a few words.</summary>
    public required string About { get; init; }

    /// <summary>How it is installed; null: the file does not say.</summary>
    public string? Install { get; init; }

    /// <summary>It promises that its histories are linearizable.</summary>
    public required bool IsLinearizable { get; init; }

    /// <summary>What a reader of comparisons should know; null: nothing.</summary>
    public string? Notes { get; init; }

    /// <summary>Most nodes of a cluster; 0: the file does not say how one starts.</summary>
    public required int MostNodes { get; init; }

    /// <summary>The program of a node; empty where none starts.</summary>
    public required string Program { get; init; }

    /// <summary>Its arguments, with blanks.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    /// <summary>See <see cref="INodeNeeds.Shell"/>, with blanks.</summary>
    public string? Shell { get; init; }

    /// <summary>Arguments with which the program says its version; empty: it is not asked.</summary>
    public IReadOnlyList<string> Version { get; init; } = [];

    /// <summary>How one node stands in the blank {peers}.</summary>
    public string Peer { get; init; } = "{reach}";

    /// <summary>Variables of a node's environment, see <see cref="INodeNeeds.Environment"/>.</summary>
    public required IReadOnlyDictionary<string, string?> Environment { get; init; }

    /// <summary>Files in a node's data folder when it first starts, by name.</summary>
    public required IReadOnlyDictionary<string, string> Files { get; init; }

    /// <summary>Programs beside each node, by name.</summary>
    public required IReadOnlyDictionary<string, IReadOnlyList<string>> Beside { get; init; }

    /// <summary>Whether a node serves and has all that it missed.</summary>
    public required NodeQuestion Ready { get; init; }

    /// <summary>What is done once after the start.</summary>
    public required IReadOnlyList<FormingStep> Once { get; init; }

    /// <summary>More arguments for each level of durability, the usual level first.</summary>
    public required IReadOnlyList<(string Level, IReadOnlyList<string> Arguments)> Levels { get; init; }

    /// <summary>What clients speak.</summary>
    public required ClientPart Client { get; init; }

    /// <summary>Whether a node leads; null: nobody does, or nobody can tell.</summary>
    public NodeQuestion? Leader { get; init; }

    /// <summary>Image of its nodes for containers; null: none is known.</summary>
    public string? Image { get; init; }

    /// <summary>All texts with blanks that say how nodes start.</summary>
    public IEnumerable<string> Texts =>
    [
        .. Arguments, Shell ?? "", .. Environment.Values.OfType<string>(), .. Files.Values,
        .. Beside.Values.SelectMany(words => words), .. Levels.SelectMany(level => level.Arguments), Peer,
    ];

    /// <summary>Reads a file; throws <see cref="UsageException"/> with one line.</summary>
    /// <param name="path">The file.</param>
    /// <param name="shipped">Text of a description that comes with this program; null: there is none.</param>
    public static SystemFile Load(string path, Func<string, string?> shipped)
    {
        var name = System.IO.Path.GetFileName(path);
        try
        {
            using var file = File.OpenRead(path);
            var bytes = new byte[MostBytes + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length == 0 && !file.CanSeek
                ? throw new UsageException($"{name} is a pipe, which can be read only once; save it as a file")
                : length > MostBytes
                ? throw new UsageException($"{name}: this describes no system: it has more than 64 KiB")
                : Read(name, WorkloadFile.Decode(bytes.AsSpan(0, length)), shipped) with
                {
                    Path = System.IO.Path.GetFullPath(path),
                };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{name} cannot be read: {e.Message}");
        }
    }

    /// <summary>Reads a text that has this name in messages; throws <see cref="UsageException"/>.</summary>
    public static SystemFile Read(string file, string text, Func<string, string?> shipped)
    {
        var whole = JsonPart.Parse(file, text);
        if (whole["like"] is { } like)
        {
            var name = like.AsText();
            whole = whole.Over(JsonPart.Parse(name, shipped(name)
                ?? throw like.Wrong($"'{name}' does not come with this program; see: harness systems")));
        }

        whole.Allowing("name", "title", "about", "install", "promises", "notes", "nodes", "start", "levels",
            "client", "leader", "image", "like");
        CheckBlanks(whole);
        var start = whole["start"]?.Allowing(
            "program", "arguments", "shell", "version", "peers", "environment", "files", "beside", "ready", "once");
        var title = whole["title"]?.AsText() ?? System.IO.Path.GetFileNameWithoutExtension(file);
        return new SystemFile
        {
            Name = NameOf(whole["name"]?.AsText() ?? System.IO.Path.GetFileNameWithoutExtension(file)),
            Text = text,
            Title = title,
            About = whole["about"]?.AsText() ?? "",
            Install = whole["install"]?.AsText(),
            IsLinearizable = ReadPromise(whole),
            Notes = whole["notes"]?.AsText(),
            MostNodes = start is null ? 0 : ReadNodes(whole["nodes"]),
            Program = start is null ? "" : (start["program"] ?? throw start.Wrong("needs a program")).AsText(),
            Arguments = start?["arguments"]?.AsWords() ?? [],
            Shell = start?["shell"]?.AsText(),
            Version = start?["version"]?.AsWords() ?? [],
            Peer = start?["peers"]?.AsText() ?? "{reach}",
            Environment = Named(start?["environment"]).ToDictionary(
                v => v.Name, v => v.Value.Kind == JsonValueKind.Null ? null : v.Value.AsText(),
                StringComparer.Ordinal),
            Files = Named(start?["files"]).ToDictionary(
                f => System.IO.Path.IsPathRooted(f.Name) || f.Name.Contains("..", StringComparison.Ordinal)
                    ? throw f.Value.Wrong("must lie in the node's data folder: a name without .. and / before it") : f.Name,
                f => f.Value.AsLines(), StringComparer.Ordinal),
            Beside = Named(start?["beside"]).ToDictionary(
                b => b.Name, b => b.Value.AsWords() is { Count: > 0 } words ? words : throw b.Value.Wrong("needs a program"),
                StringComparer.Ordinal),
            Ready = start?["ready"] is { } ready ? NodeQuestion.Read(ready) : NodeQuestion.IsListening,
            Once = [.. (start?["once"]?.AsList() ?? []).Select(FormingStep.Read)],
            Levels = ReadLevels(whole["levels"]),
            Client = ClientPart.Read(whole["client"] ?? throw whole.Wrong(
                $"needs client, which is one of {string.Join(", ", ForeignClients.Kinds)}")),
            Leader = whole["leader"] is { } leader ? NodeQuestion.Read(leader) : null,
            Image = whole["image"]?.AsText(),
        };
    }

    private static void CheckBlanks(JsonPart part)
    {
        if (part.Kind == JsonValueKind.String && Blanks.Unknown(part.Text).FirstOrDefault() is { } unknown)
        {
            throw part.Wrong(unknown + "; text with braces stands in two: {{text}}");
        }

        part.Items.ForEach(CheckBlanks);
        foreach (var (_, value) in part.Members)
        {
            CheckBlanks(value);
        }
    }

    private static bool ReadPromise(JsonPart whole)
    {
        var promises = whole["promises"]
            ?? throw whole.Wrong("needs promises, which is linearizable or nothing");
        return promises.AsText().ToLowerInvariant() switch
        {
            "linearizable" => true,
            "nothing" => false,
            var other => throw promises.Wrong(
                $"is '{other}', not linearizable or nothing" + Suggestions.Hint(other, ["linearizable", "nothing"])),
        };
    }

    private static int ReadNodes(JsonPart? nodes) =>
        nodes is null ? MostNodesOfAll
        : int.TryParse(nodes.AsText(), CultureInfo.InvariantCulture, out var most)
            && most is >= 1 and <= MostNodesOfAll ? most
        : throw nodes.Wrong($"is '{nodes.Text}', not a whole number from 1 to {MostNodesOfAll}");

    private static IReadOnlyList<(string Level, IReadOnlyList<string> Arguments)> ReadLevels(JsonPart? levels)
    {
        if (levels is null)
        {
            return [("memory", [])];
        }

        levels.Allowing(KnownLevels);
        if (levels.Members.Count == 0)
        {
            throw levels.Wrong("names none of " + string.Join(", ", KnownLevels));
        }

        return [.. levels.Members.Select(level => (JsonPart.Plain(level.Name), level.Value.AsWords()))];
    }

    private static IReadOnlyList<(string Name, JsonPart Value)> Named(JsonPart? part) =>
        part is null ? []
        : part.Kind == JsonValueKind.Object ? part.Members : throw part.Wrong("must be an object of names and texts");

    /// <summary>A name that can stand in folders and commands.</summary>
    private static string NameOf(string text)
    {
        var name = string.Concat(text.ToLowerInvariant()
            .Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-')).Trim('-', '.');
        return name.Length == 0 ? "system" : name.Length > 32 ? name[..32] : name;
    }
}

/// <summary>What clients of a store speak.</summary>
/// <param name="Kind">One of <see cref="ForeignClients.Kinds"/>.</param>
/// <param name="Command">Program and arguments where the kind is a program; else empty.</param>
/// <param name="Settings">Its settings, with blanks.</param>
internal sealed record ClientPart(
    string Kind, IReadOnlyList<string> Command, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>Reads it: a kind alone, or an object.</summary>
    public static ClientPart Read(JsonPart part)
    {
        var isWord = part.Kind == JsonValueKind.String;
        var kind = isWord ? part : part.Allowing("kind", "program", "arguments", "settings")["kind"]
            ?? throw part.Wrong("needs a kind, one of " + string.Join(", ", ForeignClients.Kinds));
        var name = kind.AsText().ToLowerInvariant();
        if (!ForeignClients.Kinds.Contains(name))
        {
            throw kind.Wrong($"is '{name}', not one of {string.Join(", ", ForeignClients.Kinds)}"
                + Suggestions.Hint(name, ForeignClients.Kinds));
        }

        var settings = isWord ? null : part["settings"];
        settings?.Allowing([.. ForeignClients.SettingsOf(name)]);
        IReadOnlyList<string> command = isWord || part["program"] is not { } program
            ? [] : [program.AsText(), .. part["arguments"]?.AsWords() ?? []];
        return name == "exec" && command.Count == 0
            ? throw part.Wrong("needs a program that speaks for the store; see docs/CLIENTS.md")
            : new ClientPart(name, command, (settings?.Members ?? []).ToDictionary(
                s => s.Name, s => s.Value.AsText(), StringComparer.Ordinal));
    }
}

/// <summary>Something that is asked of nodes once, after all have started.</summary>
/// <param name="Question">What to ask, until the answer is yes.</param>
/// <param name="Nodes">The first node, the others or all of them.</param>
internal sealed record FormingStep(NodeQuestion Question, string Nodes)
{
    /// <summary>Reads one.</summary>
    public static FormingStep Read(JsonPart part)
    {
        var question = NodeQuestion.Read(part, "nodes");
        var nodes = part["nodes"]?.AsText().ToLowerInvariant() ?? "first";
        return nodes is "first" or "others" or "all" ? new FormingStep(question, nodes)
            : throw part["nodes"]!.Wrong($"is '{nodes}', not first, others or all");
    }

    /// <summary>True when this node is asked.</summary>
    public bool Concerns(int node) => Nodes switch { "first" => node == 0, "others" => node > 0, _ => true };
}
