using System.Text.Json;
using Testbed.Checker;
using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Stores.Redaction;
using Testbed.Harness.Stores.Syntax;
using Testbed.Operations;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// The JSON description of an external store (docs/reference/description.md). The built-in descriptions use the same
/// format.
/// </summary>
internal sealed record SystemFile : JsonSection
{
    private const int MaxKibibytes = 64;
    private const int MaxInheritance = 8;

    [Key("The store's name in commands and directories. Default: the file name.")]
    public string Name { get; init; } = "";

    [Key("The store's name in reports. Default: the file name.")]
    public string Title { get; init; } = "";

    [Key("A short description of the store.")]
    public string About { get; init; } = "";

    [Key("The command that installs the store.")]
    public string? Install { get; init; }

    [Key("The consistency guarantees that the store claims. One or more of: linearizable, read-your-writes, monotonic-reads, staleness <= 500ms, no-lost-writes, "
        + "converges, cache, linearizable-scans, nothing; for transactions read-committed, snapshot-isolation, serializable, "
        + "strict-serializable. Violating a claimed guarantee gives the verdict INVALID; other anomalies give FOUND.", TakesLines = true)]
    public string? Promises { get; init; }

    public Promises Promised => PromiseText.Parse(Promises ?? "", Suggestions.Hint);

    /// <summary>The clock of the probes and clients that this file describes. A run sets its own.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The model that stands in for the servers in a test, or null.</summary>
    public IServerAccess? Servers { get; init; }

    /// <inheritdoc cref="ExternalClientOptions.ReachAnnounced"/>
    public Func<string, string>? ReachAnnounced { get; init; }

    [Key("A note that is printed below comparisons.")]
    public string? Notes { get; init; }

    [Key("The allowed cluster sizes. A single number is the maximum.")]
    public NodesSection Nodes { get; init; } = new();

    [Key("How many nodes may fail at once. If several rules match the cluster, the last one applies.")]
    public IReadOnlyList<ToleranceSection> Tolerates { get; init; } = [new() { Failures = "minority" }];

    [Key("How to start a node. If omitted, the harness starts no nodes.")]
    public StartSection Start { get; init; } = new() { Program = "" };

    [Key("Extra arguments for each durability level. The default level is memory if listed, otherwise the first.")]
    public IReadOnlyDictionary<Durability, IReadOnlyList<string>> Levels { get; init; } =
        new Dictionary<Durability, IReadOnlyList<string>> { [Durability.Memory] = [] };

    [Key("Tunable store settings, by name. Set them with --setting; 'harness hunt' tries different values.")]
    public IReadOnlyDictionary<string, SettingSection> Settings { get; init; } =
        new Dictionary<string, SettingSection>();

    [Key("Named actions that --fault and 'harness hunt' can run on a node. Each is a probe or a list of probes. "
        + "The capture group (?<found>...) in 'matches' sets {found} for the next probe.")]
    public IReadOnlyDictionary<string, IReadOnlyList<ActionStep>> Actions { get; init; } =
        new Dictionary<string, IReadOnlyList<ActionStep>>();

    [Key("How clients talk to the store.")]
    public ClientSection Client { get; init; } = null!;

    [Key(@"A probe that succeeds only on the primary. If its pattern captures (?<term>\d+), the node with the highest term is the primary.")]
    public LeaderProbe? Leader { get; init; }

    [Key(@"A probe that identifies the running store for reports, using the capture groups (?<version>...) and (?<store>...).")]
    public VersionProbe? Version { get; init; }

    [Key("Whether each node holds only some of the keys. If true, reports also show the fraction of keys available.")]
    public bool Sharded { get; init; }

    [Key("How to add and remove cluster members. If omitted, a replaced node simply restarts without its data.")]
    public MembersSection Members { get; init; } = new();

    [Key("How 'harness gate' builds the store from a commit.")]
    public BuildSection? Build { get; init; }

    [Key("Commands that inject faults into an already running cluster, by fault name.")]
    public IReadOnlyDictionary<string, FaultSection> Faults { get; init; } = new Dictionary<string, FaultSection>();

    [Key("The values of {name} in fault commands, in the order of --nodes. Default: n0, n1, ...")]
    public IReadOnlyList<string> Names { get; init; } = [];

    [Key("A container image that contains the program.")]
    public string? Image { get; init; }

    [Key("Whether the nodes can run in containers. If false, --cluster docker and kubernetes are refused. Default: true.")]
    public bool Containers { get; init; } = true;

    [Key("The operations per second of 'harness run' without --rate.", Min = 1)]
    public int? DefaultRate { get; init; }

    [Key("The port of a host that --nodes names without one.", Min = 1, Max = 65_535)]
    public int? DefaultPort { get; init; }

    [Key("The longest time in seconds that the store may take to replace its primary. Kills without a given length wait that long for a successor.", Min = 1, Max = 3600)]
    public int? MaxFailover { get; init; }

    [Key("The configured election timeout, such as '1 s', which comparisons quote. It is not inherited by a file that changes 'start' or 'variables'.")]
    public string? ElectionTimeout { get; init; }

    [Key("The timeout in milliseconds of the probes 'leader' and 'ready' during a run. Default: 250, or 2000 if either is a command.", Min = 1, Max = 60_000)]
    public int? ProbeTimeoutMs { get; init; }

    [Key("A built-in store description, or a .json file in the same directory, to inherit from. This file overrides only the keys that it sets.")]
    public string? Like { get; init; }

    /// <inheritdoc cref="NodeLauncher.IsOfficialImage"/>
    public bool IsOfficialImage { get; init; }

    /// <inheritdoc cref="NodeLauncher.PullsImage"/>
    public bool PullsImage { get; init; }

    /// <summary>The text of the file, with secrets redacted.</summary>
    public string Text { get; private init; } = "";

    /// <summary>True if <see cref="Text"/> includes the files that this one inherits from.</summary>
    public bool IncludesFiles { get; private init; }

    /// <summary>True if <see cref="Tolerates"/> was not inherited from a bundled description.</summary>
    public bool OwnsTolerance { get; private init; }

    /// <summary>The values from the environment and those of a generated login, keyed by placeholder name.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; private init; } = null!;

    /// <summary>The <see cref="Variables"/> that come from the environment.</summary>
    public IEnumerable<KeyValuePair<string, string>> EnvironmentValues =>
        Variables.Where(variable => variable.Key.StartsWith(Placeholders.Variable, StringComparison.Ordinal));

    /// <summary>True if the nodes require a password that the harness has generated.</summary>
    public bool HasGeneratedLogin => Variables.ContainsKey(Logins.Password);

    /// <summary>The environment variables that give the generated password to the store's own tools.</summary>
    public IReadOnlyDictionary<string, string> LoginVariables => Start.Environment
        .Where(variable => variable.Value == $"{{{Logins.Password}}}")
        .ToDictionary(variable => variable.Key, _ => Variables[Logins.Password]);

    /// <summary>True if the store description uses an address that can be routed through the link proxy.</summary>
    public bool UsesReach { get; private init; }

    public Secrets Secrets { get; private init; } = null!;

    /// <summary>The path of the file, or null for a built-in store description.</summary>
    public string? Path { get; init; }

    /// <summary>The node program, resolved on the PATH. <see cref="ExternalSystem"/> sets it.</summary>
    public string Program { get; init; } = "";

    /// <summary>The durability levels, or only memory if the client does not wait for the disk.</summary>
    public IReadOnlyDictionary<Durability, IReadOnlyList<string>> UsableLevels =>
        !this.ClientCaveats(nodes: 1).Any(caveat => caveat.SkipsDisk) ? Levels
        : new Dictionary<Durability, IReadOnlyList<string>> { [Durability.Memory] = Levels.Values.First() };

    /// <summary>The fault commands. Without its own, a restart runs <c>stop</c> and immediately undoes it.</summary>
    public Dictionary<string, FaultSection> FaultCommands => Faults.UnionBy(
        Faults.Where(each => each.Key == FaultKinds.Stop.Name)
            .Select(stop => KeyValuePair.Create(FaultKinds.Restart.Name, stop.Value)),
        each => each.Key).ToDictionary();

    /// <summary>The base directory for relative paths, and the value of {here}.</summary>
    public string Here => System.IO.Path.GetDirectoryName(Path) ?? Environment.CurrentDirectory;

    /// <summary>All templates that are used to start nodes.</summary>
    public IEnumerable<string> Texts =>
    [
        .. Start.Sections.SelectMany(section => section.Texts), Start.Shell ?? "", .. Members.Arguments,
        .. Start.Bootstrap?.Arguments ?? [],
        .. Start.Sidecars.Values.Concat(Levels.Values).SelectMany(words => words), Start.Peers.Each, Start.Peers.Self,
    ];

    /// <summary>Loads a store description. Throws <see cref="UsageException"/> if it is invalid.</summary>
    /// <param name="path">The path of the JSON file.</param>
    /// <param name="client">Overrides the client specified in the file.</param>
    public static SystemFile Load(string path, ClientKind? client = null)
    {
        var (name, whole) = (System.IO.Path.GetFileName(path), System.IO.Path.GetFullPath(path));
        var text = UserTextFile.Read(whole, name, MaxKibibytes);
        return Read(name, text, client, System.IO.Path.GetDirectoryName(whole)) with { Path = whole };
    }

    /// <summary>
    /// Parses a store description from text. <paramref name="file"/> is the name used in error messages.
    /// </summary>
    /// <param name="directory">The directory of the files that the text may inherit from.</param>
    /// <param name="overlay">Keys that override those of the text.</param>
    /// <param name="values">The values of further placeholders.</param>
    public static SystemFile Read(
        string file, string text, ClientKind? client = null, string? directory = null, JsonPart? overlay = null,
        IReadOnlyDictionary<string, string>? values = null)
    {
        var whole = Inheriting(file, text, directory, depth: 0);
        whole = overlay?.Over(whole) ?? whole;
        var includesFiles = whole["like"] is { } like && ExternalSystems.TextOf(like.Text) is null;
        if (includesFiles)
        {
            // The copy that a run saves must not depend on other files.
            whole.Remove("like");
            text = whole.Serialize();
        }

        var read = Read<SystemFile>(whole);
        foreach (var (name, fault) in read.Faults)
        {
            fault.CheckAs(name, whole["faults"]![name]!);
        }

        read.CheckNames(whole);
        whole["build"]?["client"]?.Refuse(read.Client is { Kind.NeedsProgram: false }, "applies only to 'exec' clients");
        if (client is null && read.Client is { Kind.IsEmbedded: true })
        {
            read = read.AsEmbedded(whole);
        }

        var variables = Placeholders.Variables(whole, values, typeof(HttpSection));
        var secrets = new Secrets(whole, variables);
        var stem = System.IO.Path.GetFileNameWithoutExtension(file);
        return read with
        {
            Name = NameOf(whole["name"]?.Text ?? stem),
            Title = whole["title"]?.Text ?? stem,
            Nodes = whole["start"] is null ? new() { Min = 0, Max = 0 } : read.Nodes,
            Client = client is not null ? new ClientSection { Kind = client }
                : read.Client ?? throw Lacks(whole, "client", typeof(ClientKind)),
            Text = secrets.RedactJson(text),
            IncludesFiles = includesFiles,
            OwnsTolerance = whole["tolerates"] is { } said
                ? ExternalSystems.TextOf(said.Source) is null : read.Like is null && !includesFiles,
            Variables = variables,
            Secrets = secrets,
            UsesReach = whole.All.Any(part => Placeholders.SaysReach(part.Text)
                || Placeholders.Names(part.Text).Any(name => name.TrimEnd('.') is "peers" or "others")),
        };
    }

    /// <summary>Returns a copy with the client settings from a run's options, which have no placeholders.</summary>
    public SystemFile WithClient(IReadOnlyDictionary<string, string> settings)
    {
        var literal = settings.ToDictionary(each => each.Key, each => Placeholders.Escape(each.Value));
        var merged = literal.UnionBy(Client.Settings, each => JsonPart.Plain(each.Key)).ToDictionary();
        return this with { Client = Client with { Settings = merged }, Secrets = Secrets.With(settings) };
    }

    public NodeValues Values(IReadOnlyList<NodePlace> places, int node = 0) => new(this, Program, places, node);

    /// <summary>Saves <see cref="Text"/> with permissions no wider than those of the original files.</summary>
    public void Save(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows() && File.Exists(Path))
        {
            options.UnixCreateMode = IncludesFiles
                ? UnixFileMode.UserRead | UnixFileMode.UserWrite : File.GetUnixFileMode(Path);
        }

        using var copy = new StreamWriter(path, options);
        copy.Write(Text);
    }

    public override void Check(JsonPart part)
    {
        part["client"]?.Refuse(Client.WritesToLeader && Leader is null, "sets 'writes_to_leader', which requires a 'leader' probe");
        part["levels"]?.Refuse(
            Levels.Count == 0, "must contain at least one of " + string.Join(", ", ChoicesOf(typeof(Durability))!.Keys));
        try
        {
            _ = Promised;
        }
        catch (FormatException e)
        {
            throw part["promises"]?.Wrong("is invalid: " + e.Message)
                ?? part.Wrong("is missing the key 'promises', which must be one or more of " + string.Join(", ", PromiseText.Words));
        }
    }

    /// <summary>
    /// Returns a program's full path, or null if it is not found. Searches the store description's directory in
    /// addition to the PATH.
    /// </summary>
    /// <param name="program">A name or a path.</param>
    /// <param name="server">The node program. Its directory is preferred, to find tools from the same build.</param>
    public string? Find(string program, string server = "") =>
        ProgramSearch.Find(program, Here, server, Start.Path
            .Select(directory => Placeholders.Expand(directory, new Dictionary<string, string>(Variables) { ["here"] = Here }))
            .Concat(Path is null ? [] : [Here]));

    /// <summary>
    /// Validates the names of settings and actions, which appear in command-line options alongside fault names.
    /// </summary>
    private void CheckNames(JsonPart whole)
    {
        foreach (var name in Settings.Keys)
        {
            FaultSection.CheckName(name, whole["settings"]![name]!);
        }

        foreach (var (name, steps) in Actions)
        {
            var part = whole["actions"]![name]!;
            FaultSection.CheckName(name, part);
            part.Refuse(FaultKinds.FindReserved(name) is not null || Faults.ContainsKey(name), "has the same name as a fault; rename the action");
            part.Refuse(steps.Count == 0 || steps.Any(step => step.OnlyConnects),
                "requires 'http', 'send', 'query' or 'command' in each step");
        }
    }

    /// <summary>
    /// Applies the rules for an embedded store: it has one node, and its durability level is fsync unless the file has
    /// a <c>levels</c> key.
    /// </summary>
    private SystemFile AsEmbedded(JsonPart whole)
    {
        whole.Refuse(whole["start"] is null, "requires a 'start' section with the program that opens the embedded store in {data}");
        whole["nodes"]?.Refuse(Nodes.Max > 1, "must be omitted: an embedded store has one node");
        whole["start"]!["ready"]?.Refuse(true, "must be omitted: an embedded store is ready once it responds to 'init'");
        var durable = new Dictionary<Durability, IReadOnlyList<string>> { [Durability.Fsync] = [] };
        return this with { Nodes = new() { Max = 1 }, Levels = whole["levels"] is null ? durable : Levels };
    }

    /// <summary>Parses a store description and merges it into those that it inherits from.</summary>
    private static JsonPart Inheriting(string file, string text, string? directory, int depth)
    {
        var whole = JsonPart.Parse(file, text);
        foreach (var (name, _, key) in KeysOf(typeof(StartSection)).Where(each => each.Key.Former is not null))
        {
            whole["start"]?.Rename(key.Former!, name);
        }

        if (whole["like"] is not { } like)
        {
            return whole;
        }

        var parent = like.AsText();
        like.Refuse(depth == MaxInheritance, $"forms a cycle or a chain of more than {MaxInheritance} files");
        var inherited = ExternalSystems.TextOf(parent);
        if (inherited is null)
        {
            // A file in another directory would need its own value of {here}.
            var path = System.IO.Path.Combine(directory ?? "", parent);
            like.Refuse(directory is null || System.IO.Path.GetFileName(parent) != parent || !File.Exists(path),
                $"'{parent}' is not a built-in store description or a file in the same directory; see: harness systems");
            inherited = UserTextFile.Read(path, parent, MaxKibibytes);
        }

        var merged = Inheriting(parent, inherited, directory, depth + 1);
        merged.Refuse(merged.Kind != JsonValueKind.Object, "must be an object: { ... }");
        if (whole["start"] is not null || whole["variables"] is not null)
        {
            // This file may configure another timeout, and a report must not quote the wrong one.
            merged.Remove("election_timeout");
        }

        if (ExternalSystems.TextOf(parent) is not null)
        {
            // Files that extend a bundled description may be older than this promise, and must keep their verdicts.
            merged["promises"]?.Items.RemoveAll(word => word.Text == PromiseText.Of(Promise.LinearizableScans));
        }

        return whole.Over(merged);
    }

    /// <summary>Converts text to a name that is safe in paths and commands.</summary>
    private static string NameOf(string text)
    {
        var name = string.Concat(text.ToLowerInvariant()
            .Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-')).Trim('-', '.');
        return name.Length == 0 ? "system" : name.Length > 32 ? name[..32] : name;
    }
}
