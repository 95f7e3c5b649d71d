using System.Collections.Concurrent;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Syntax;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Attached.Faults;

/// <summary>Evidence from a probe that a command took effect, with the time since the command started.</summary>
/// <param name="ByReadiness">True if the readiness probe was used instead of the fault's own probe.</param>
internal sealed record CommandSeen(string Command, TimeSpan Took, bool IsInForce, bool ByReadiness) : FaultEvidence
{
    protected override FormattableString Words =>
        $"{Seen} {Took.TotalMilliseconds:F0} ms after {Command}";

    private string Seen => ByReadiness ? IsInForce ? "no longer ready" : "ready"
        : IsInForce ? "the probe detected the fault" : "the probe no longer detected the fault";
}

/// <summary>Evidence that a command made another server take the writes.</summary>
internal sealed record SwitchoverSeen(string Command, TimeSpan Took, string Primary, string Successor) : FaultEvidence
{
    protected override FormattableString Words =>
        $"{Successor} took over from {Primary} {Took.TotalMilliseconds:F0} ms after {Command}";
}

/// <summary>
/// Injects faults into an attached cluster by running commands from the store description. A successful exit code is
/// not enough: a probe must confirm each command's effect. Disposing undoes any active faults.
/// </summary>
internal sealed class CommandFaults : IAsyncDisposable
{
    // A command may hold a secret, so evidence and errors name it only by its role.
    private const string Inject = "the fault's command";
    private const string Undo = "the undo command";

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProgramTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan GlanceTimeout = TimeSpan.FromMilliseconds(200);

    private readonly SystemDescription _system;
    private readonly SystemFile _file;
    private readonly ClusterOptions _options;
    private readonly ProbeTransport _transport;
    private readonly NodeValues[] _nodes;
    private readonly UndoLog _undo;
    private readonly ConcurrentDictionary<int, string> _flaws = new();

    /// <summary>
    /// Validates the commands. Throws <see cref="ClusterStartException"/> if a planned fault could not be injected or
    /// undone.
    /// </summary>
    public CommandFaults(ClusterOptions options, SystemFile file)
    {
        var system = options.System;
        (_system, _file, _options) = (system, file, options);
        _undo = new UndoLog(options.Warn) { IsParallel = true };
        var (places, names) = (NodePlace.Of(options.AttachTo), _file.Names);
        Require(names.Count == 0 || names.Count == places.Count,
            Invariant($"the store description lists {names.Count} node names, but --nodes has {places.Count} addresses"));
        _nodes = [.. places.Select((_, node) => ValuesOf(node))];
        foreach (var (kind, section) in options.Faults.Select(kind => (kind, system.FaultCommands[kind.Name])))
        {
            Require(_nodes[0].Covers([.. section.Inject, .. section.Undo, .. section.Evidence?.Texts ?? []]),
                $"fault '{kind}' uses a placeholder that is not available for attached nodes, such as an additional port; use a literal value");
            foreach (var program in _nodes[0].Expand(section.Inject.Take(1).Concat(section.Undo.Take(1))))
            {
                Require(_file.Find(program) is not null, $"cannot find the program '{program}' for fault '{kind}'");
            }

            // ssh joins its arguments and passes them to a remote shell.
            var remote = section.Commands.Where(words => words.Any(word => Path.GetFileName(word) == "ssh"))
                .SelectMany(words => words.Where(word => Placeholders.Names(word).Any())).ToList();
            Require(
                _nodes.SelectMany(node => node.Expand(remote)).SelectMany(value => value)
                    .All(letter => char.IsAsciiLetterOrDigit(letter) || "_-./:@=,".Contains(letter)),
                $"{kind} passes a value to a shell through ssh; its argument may contain only letters, digits and _-./:@=,");
        }

        _transport = new ProbeTransport(_file.Security());

        static void Require(bool condition, string otherwise) =>
            _ = condition ? true : throw new ClusterStartException(otherwise);
    }

    /// <summary>How long to wait for a fault to take effect after its command finishes.</summary>
    public TimeSpan EffectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public string UndoDirectory { get; init; } = CommandUndo.DefaultDirectory;

    /// <summary>See <see cref="ICluster.Flaws"/>.</summary>
    public IReadOnlyList<string> Flaws => [.. _flaws.OrderBy(flaw => flaw.Key).Select(flaw => flaw.Value)];

    public IReadOnlyList<string> Notes => _options.Faults.Any(kind => kind.Name == FaultKinds.Partition.Name)
        ? ["the partition was a command from the store description; whether clients still reached the node was not checked"] : [];

    public async Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var (section, name) = (_system.FaultCommands[fault.Kind.Name], LinkPlan.NodeName(node));
        if (await SeenAsync(section, node, isInForce: false, Task.CompletedTask, EffectTimeout, cancel) is null)
        {
            throw new NodeControlException(section.Evidence is null ? $"{name} was not ready before the fault"
                : $"the evidence probe of {fault.Kind} already succeeded on {name} before the fault");
        }

        var primaries = section.MayBeSwitchover(fault.Kind.Name) ? PrimaryProbe.Of(_system, _options.AttachTo) : null;
        var knowsPrimary = primaries is not null && await primaries.RememberAsync(cancel);
        string? successor = null;

        // Register the undo first, because even a failed command may have had an effect.
        var stored = StoredUndo(fault, node);
        var entry = CommandUndo.Add(UndoDirectory, stored, () => RunAsync(Undo, section.Undo, node), _options.Warn);
        _undo.Add(entry, fault.Id);
        try
        {
            // Probe while the command runs, because a restart command may only return once the node is back.
            var running = RunAsync(Inject, section.Inject, node);
            var took = await SeenAsync(section, node, isInForce: true, running, EffectTimeout, cancel, HasMovedAsync);
            await running;
            if (successor is not null)
            {
                return new SwitchoverSeen(Inject, took!.Value, primaries!.FormerNames, successor);
            }

            var unmoved = knowsPrimary ? ", and no other server took the writes" : "";
            return took is { } time ? new CommandSeen(Inject, time, true, section.Evidence is null)
                : throw new NodeControlException(Invariant($"{EffectTimeout.TotalSeconds} s after {Inject}, ")
                    + (section.Evidence is null ? $"{name} was still ready{unmoved}; if that is expected, add an 'evidence' probe to the fault"
                        : $"the evidence probe still failed on {name}"));
        }
        catch (NodeControlException)
        {
            await _undo.TryUndoAsync(fault.Id);
            throw;
        }

        async Task<bool> HasMovedAsync()
        {
            successor = knowsPrimary ? (await primaries!.SuccessorAsync(cancel))?.Name : null;
            return successor is not null;
        }
    }

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var (section, name) = (_system.FaultCommands[fault.Kind.Name], LinkPlan.NodeName(node));
        if (fault.Kind is { Fate: NodeFate.Ends or NodeFate.Silent, EndsAtOnce: false } && _undo.Has(fault.Id)
            && await ShowsAsync(section, node, GlanceTimeout, cancel) is false)
        {
            _flaws[-fault.Id] = Invariant($"fault {fault.Id} ({fault.Kind}) ended early: {name} recovered before the undo command ran; ")
                + "disable automatic restarts, or name the fault 'restart'";
        }

        try
        {
            var running = _undo.UndoAsync(fault.Id);
            var seen = SeenAsync(section, node, isInForce: false, running, _system.Launcher.StartTimeout, cancel);
            await Task.WhenAll(running, seen);
            var took = await seen ?? throw new NodeControlException(
                Invariant($"{name} did not recover within {_system.Launcher.StartTimeout.TotalSeconds} s"));
            _flaws.TryRemove(fault.Id, out _);
            return new CommandSeen(section.Undo.Count == 0 ? "the fault's end" : Undo, took, false, section.Evidence is null);
        }
        catch (NodeControlException e)
        {
            _flaws[fault.Id] = Invariant($"fault {fault.Id} ({fault.Kind}) was not undone: {e.Message}");
            throw;
        }
    }

    public Task UndoAllAsync() => _undo.TryUndoAsync();

    public async ValueTask DisposeAsync()
    {
        await UndoAllAsync();
        _transport.Dispose();
    }

    private NodeValues ValuesOf(int node)
    {
        var values = _file.Values(NodePlace.Of(_options.AttachTo), node);
        values["name"] = _file.Names.ElementAtOrDefault(node) ?? values["name"];
        return values;
    }

    private StoredCommand StoredUndo(PlannedFault fault, int node)
    {
        // Keep the placeholders of variables. Redaction alone would miss a short password in a word such as -pabc.
        var values = ValuesOf(node);
        foreach (var variable in _file.Variables.Keys)
        {
            values[variable] = $"{{{variable}}}";
        }

        var words = values.Command(_system.FaultCommands[fault.Kind.Name].Undo).Select(_system.Redact);
        return new StoredCommand(
            CommandUndo.Schema, ContainerLabels.Me(), LinkPlan.NodeName(node), fault.Kind.Word, [.. words], _file.Here,
            (int)Math.Ceiling(_system.Launcher.StartTimeout.TotalSeconds));
    }

    /// <summary>
    /// Returns the time until a probe confirmed the expected state, or null on timeout. The timeout starts when the
    /// command finishes.
    /// </summary>
    private async Task<TimeSpan?> SeenAsync(
        FaultSection section, int node, bool isInForce, Task command, TimeSpan timeout, CancellationToken cancel,
        Func<Task<bool>>? hasOtherEvidence = null)
    {
        var begun = _options.Time.GetTimestamp();
        var (ended, wasSilent) = (begun, false);
        var limit = (section.Evidence ?? _file.Start.Ready).Command.Count > 0 ? ProgramTimeout : ProbeTimeout;
        while (!command.IsFaulted && _options.Time.GetElapsedTime(ended) < timeout)
        {
            // A busy node may miss one probe, so it takes two timeouts in a row to confirm a fault. Timeouts do not
            // count if the fault has its own probe.
            var shows = await ShowsAsync(section, node, limit, cancel);
            if (shows == isInForce || (isInForce && shows is null && wasSilent && section.Evidence is null)
                || (hasOtherEvidence is not null && await hasOtherEvidence()))
            {
                return _options.Time.GetElapsedTime(begun);
            }

            (ended, wasSilent) = (command.IsCompleted ? ended : _options.Time.GetTimestamp(), shows is null);
            await Task.Delay(Poll, _options.Time, cancel);
        }

        return null;
    }

    /// <summary>Probes once and returns whether the fault is active, or null on timeout.</summary>
    private Task<bool?> ShowsAsync(FaultSection section, int node, TimeSpan timeout, CancellationToken cancel) =>
        _options.Time.WithinAsync<bool?>(
            timeout,
            async token => section.Evidence is { } own ? await SucceedsAsync(own, node, token)
                : !await IsReadyAsync(node, token),
            cancel);

    /// <summary>
    /// Checks that the node responds. Connecting is not enough, because the kernel accepts connections for a paused
    /// process.
    /// </summary>
    private Task<bool> IsReadyAsync(int node, CancellationToken cancel) =>
        _file.Start.Ready is var ready && ready.Texts.Any(text => text.Length > 0)
            ? SucceedsAsync(ready, node, cancel) : Ports.AnswersAsync(_options.AttachTo[node], cancel);

    private async Task<bool> SucceedsAsync(Probe probe, int node, CancellationToken cancel) =>
        (await probe.AskAsync(_transport, _nodes[node], cancel)).IsYes;

    private Task RunAsync(string name, IReadOnlyList<string> words, int node)
    {
        var directory = _options.MakePrivateDirectory?.Invoke() ?? _options.LogDirectory;
        var log = Path.GetFullPath(Path.Combine(directory, $"{LinkPlan.NodeName(node)}-faults.log"));
        var timeout = _system.Launcher.StartTimeout;
        var command = new DescribedCommand(_nodes[node].Command(words), Text(words, node), _file.Here, timeout)
        {
            Name = name, Tell = line => _options.Progress($"{name} failed; {log} ends with: {line}"),
        };
        return command.RunAsync(log, _system.Redact, _options.Time);
    }

    private string Text(IReadOnlyList<string> words, int node) =>
        string.Join(' ', _nodes[node].Expand(words).Select(_system.Redact).Select(ShellWord.Quote));
}
