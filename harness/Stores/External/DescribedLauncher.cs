using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>Starts the nodes of an external store as its description specifies.</summary>
internal sealed class DescribedLauncher(SystemFile file) : NodeLauncher
{
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private StartSection Start => file.Start;

    public override string Program => file.Program;

    public override string? Missing
    {
        get
        {
            IEnumerable<Probe> probes = [Start.Ready, file.Leader ?? new(), .. Start.Setup];
            var ofStore = Start.Sidecars.Values.Concat(probes.Select(probe => probe.Command))
                .Concat(Start.Sections.SelectMany(each => each.Prepare)).SelectMany(command => command.Take(1));
            var install = file.Install is { } how ? $"; install it with: {how}" : "";
            return Lack(Program, install + "; or specify its path with --node-program")
                ?? ofStore.Select(needed => Lack(needed, install)).FirstOrDefault(lack => lack is not null)
                ?? Start.Requires.Where(IsAbsent).Select(needed => $"{needed} is missing{install}").FirstOrDefault()
                ?? Lack(file.Client.Program ?? "", "") ?? NodeUser.Missing(User) ?? UnreadableCertificate();
        }
    }

    public override string? User => Start.User is { } name ? file.Values([]).Expand(name) : null;

    public override TimeSpan StartTimeout => TimeSpan.FromSeconds(Start.Timeout);

    // The bundled postgres accepts only loopback clients. Its file does not set "containers", because users' files
    // would inherit that.
    public override bool RunsInContainers =>
        file.Containers && file is not { Name: "postgres", Path: null, IsOfficialImage: false };

    public override string? Image => file.Image;

    public override bool PullsImage => file.PullsImage;

    public override bool IsOfficialImage => file.IsOfficialImage;

    public override bool IsOneProgram => !HasHelperPrograms && Start.Sections.All(each => each.Files.Count == 0);

    public override bool HasHelperPrograms =>
        Start.Sections.Any(each => each.Prepare.Count > 0) || Start.Sidecars.Count > 0 || Start.Shell is not null;

    /// <summary>
    /// The helper programs that nodes need. Every word in <c>start.shell</c> is treated as a possible program name.
    /// <c>echo</c> is added because it is the default command of <c>xargs</c>.
    /// </summary>
    public override IEnumerable<string> Tools =>
        Start.Sidecars.Values.Concat(Start.Sections.SelectMany(each => each.Prepare)).Select(command => command[0])
            .Concat(Start.Setup.Where(step => step.Inside).Select(step => step.Command[0]))
            .Concat(Start.Shell is { } line ? Regex.Split("sh echo " + line, @"[^\w.-]+") : [])
            .Where(word => word.Length > 0 && file.Values([]).Covers([word]))
            .Select(word => file.Values([]).Command([word])[0])
            .Where(path => Path.IsPathRooted(path) && File.Exists(path));

    public override IEnumerable<string> Sidecars => Start.Sidecars.Keys;

    public override bool MayFork => true;

    public override IReadOnlyList<string> MorePorts => Placeholders.Ports(file.Texts);

    public override IReadOnlyList<string> ReachedPorts =>
    [
        .. Placeholders.Reached(file.Texts.Concat(Start.Setup.SelectMany(step => step.Texts)))
            .Intersect([NodePlace.ClientPort, .. MorePorts])
            .Prepend(MorePorts.Contains(NodePlace.PeerPort) ? NodePlace.PeerPort : NodePlace.ClientPort).Distinct(),
    ];

    public override bool PeersUseProxy => file.UsesReach && file.Texts.Any(Placeholders.SaysReach);

    public override IReadOnlyDictionary<string, SettingSection> NamedSettings => file.Settings;

    public override bool NeedsBootstrap => Start.Bootstrap is not null;

    public override bool HasOnlyLateSetup => Start.Setup.Count > 0 && !Start.Setup.Any(step => step.BeforeReady);

    public override async Task<string?> VersionAsync(CancellationToken cancel)
    {
        var text = Start.Version.Count == 0 ? null : await file.Time.WithinAsync(
            ProbeTimeout,
            token => ProgramRun.TryRunAsync([Program, .. file.Values([]).Expand(Start.Version)], token), cancel);
        return text?.Trim().Split('\n')[0].TrimEnd();
    }

    public override IEnumerable<string> Arguments(NodeStart node) => Values(node).Expand(
    [
        .. Start.Arguments,
        .. node.IsInitial ? SectionsOf(node).SelectMany(each => each.InitialArguments) : [],
        .. SectionsOf(node).Skip(1).SelectMany(role => role.Arguments),
        .. file.UsableLevels[node.Durability],
        .. node.Joins ? file.Members.Arguments : [],
        .. node.Bootstraps ? Start.Bootstrap!.Arguments : [],
    ]);

    public override NodeRecipe RecipeOf(NodeStart node)
    {
        var (values, sections) = (Values(node), SectionsOf(node));
        return new NodeRecipe
        {
            Environment = Merged(each => each.Environment),
            Files = Merged(each => each.Files!)!,
            Prepare = [.. sections.SelectMany(each => each.Prepare).Select(values.Command)],
            Shell = Start.Shell is { } line ? values.Expand(line) : null,
            Sidecars = Start.Sidecars.ToDictionary(each => each.Key, each => values.Command(each.Value)),
        };

        // A role's entries override those common to all nodes.
        Dictionary<string, string?> Merged(Func<NodeSection, IReadOnlyDictionary<string, string?>> entries) =>
            Enumerable.Reverse(sections).SelectMany(entries).DistinctBy(entry => entry.Key)
                .ToDictionary(entry => entry.Key, entry => entry.Value is null ? null : values.Expand(entry.Value));
    }

    public override int StageOf(int node, int nodes) => Start.StageOf(Start.RoleOf(node, nodes));

    public override async Task<string?> SetUpAsync(
        IReadOnlyList<NodePlace> places, bool beforeReady, CancellationToken cancel)
    {
        using var transport = new ProbeTransport(file.Security());
        foreach (var (number, step) in Start.Setup.Index().Where(each => each.Item.BeforeReady == beforeReady))
        {
            foreach (var node in step.NodesOf(Start, places.Count))
            {
                if (await AskUntilAsync(step, transport, file.Values(step.ViewOf(places), node), cancel) is { } last)
                {
                    return $"setup step {number + 1} did not succeed on n{node}"
                        + (last.IsFinal ? "" : $" within {Start.Timeout} s") + $": {last.Why}";
                }
            }
        }

        // Report a broken leader probe now. Otherwise it would fail in every sample, with no explanation of why there
        // is no leader.
        var asked = beforeReady || file.Leader is not { } leader || !file.Values(places).Covers(leader.Texts) ? null
            : await file.Time.WithinAsync(
                ProbeTimeout, token => leader.AskAsync(transport, file.Values(places), token), cancel);
        return asked?.Failure is { IsFinal: true } wrong ? "invalid 'leader' probe: " + wrong.Why : null;
    }

    public override async Task<(long Position, ProbeFailure? Failure)> PositionAsync(
        IReadOnlyList<NodePlace> places, int node, CancellationToken cancel)
    {
        if (Start.Bootstrap?.Position is not { } probe)
        {
            return (0, null);
        }

        using var transport = new ProbeTransport(null);
        var answer = await file.Time.WithinAsync(
            StartTimeout, token => probe.AskAsync(transport, file.Values(places, node), token), cancel);
        if (answer?.Match?.Groups[Placeholders.Found].Value is not { } found)
        {
            return (0, answer?.Failure ?? ProbeFailure.Late);
        }

        var isNumber = long.TryParse(found, CultureInfo.InvariantCulture, out var position);
        return (position, isNumber ? null : new ProbeFailure("the group 'found' did not capture an integer"));
    }

    private bool IsAbsent(string needed) =>
        file.Values([]).Command([needed]) is [var path] && !(Path.IsPathRooted(path) && Path.Exists(path));

    private string? UnreadableCertificate()
    {
        try
        {
            _ = file.Security();
            return null;
        }
        catch (UsageException e)
        {
            return e.Message;
        }
    }

    /// <summary>
    /// Explains why a program cannot be started. Returns null if it can, or if its name depends on per-node
    /// placeholders.
    /// </summary>
    private string? Lack(string needed, string advice)
    {
        needed = needed.Replace("{here}", file.Here, StringComparison.Ordinal);
        if (needed.Length == 0 || needed.Contains('{', StringComparison.Ordinal)
            || file.Find(needed, Program) is not null)
        {
            return null;
        }

        var (path, isPath) = (Path.GetFullPath(needed, file.Here), needed.Contains('/', StringComparison.Ordinal));
        return (isPath || file.Path is not null) && !OperatingSystem.IsWindows() && File.Exists(path)
            ? $"{path} is not executable; fix it with: chmod +x {ShellWord.Quote(path)}"
            : $"there is no program '{needed}' {(isPath ? "that can be started" : "on the PATH")}{advice}";
    }

    /// <summary>
    /// Retries a probe until it succeeds or times out. Returns null on success, otherwise the last failure.
    /// </summary>
    private async Task<ProbeFailure?> AskUntilAsync(
        Probe probe, ProbeTransport transport, NodeValues node, CancellationToken cancel)
    {
        var time = file.Time;
        var last = ProbeFailure.Late;
        await foreach (var _ in time.PollAsync(Pause, StartTimeout, cancel))
        {
            // Interrupting a command or a query may leave the cluster half configured.
            var timeout = probe.Command.Count > 0 || probe.Query is not null ? StartTimeout : ProbeTimeout;
            var answer = await time.WithinAsync(timeout, token => probe.AskAsync(transport, node, token), cancel);
            if (answer is { IsYes: true })
            {
                return null;
            }

            last = answer?.Failure ?? last;
            if (last.IsFinal)
            {
                break;
            }
        }

        return last;
    }

    private NodeSection[] SectionsOf(NodeStart node) =>
        Start.Roles.GetValueOrDefault(Start.RoleOf(node.Node, node.Places.Count)) is { } role ? [Start, role] : [Start];

    private NodeValues Values(NodeStart node) =>
        new(file, Program, node.Places, node.Node, node.DataDirectory, node.Seed);
}
