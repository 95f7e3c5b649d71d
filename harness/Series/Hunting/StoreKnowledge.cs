using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>The facts about a store that a hunt has learned from its runs so far. Immutable.</summary>
internal sealed partial record StoreKnowledge
{
    /// <summary>A fault kind that has never taken effect is dropped after this many runs.</summary>
    private const int MaxRunsWithoutEffect = 2;

    private const int MaxKindsOfEvents = 1_000;
    private const int MinPhraseLength = 8;

    private ImmutableList<long> RestartTimes { get; init; } = [];

    private ImmutableHashSet<string> KindsWithEffect { get; init; } = [];

    private ImmutableList<(string Kind, string Why)> RunsWithoutEffect { get; init; } = [];

    /// <summary>The highest closed-loop goodput in operations per second, or null if not yet measured.</summary>
    public double? Goodput { get; private init; }

    public Failovers Failovers { get; private init; } = new();

    /// <summary>
    /// The median time from a node's restart until it served requests, or null if no node has restarted.
    /// </summary>
    public long? RestartNanos => RestartTimes.IsEmpty ? null : RestartTimes.Sort()[RestartTimes.Count / 2];

    /// <summary>The time that the last cluster took to start, or null if none has started.</summary>
    public long? StartNanos { get; private init; }

    /// <summary>The number of times each kind of log line and file event occurred under load.</summary>
    public ImmutableDictionary<FaultTrigger, long> Events { get; private init; } = [];

    /// <summary>The faults and actions that were dropped because they had no effect, each with the reason.</summary>
    public IEnumerable<(string Kind, string Why)> Futile => RunsWithoutEffect
        .GroupBy(each => each.Kind)
        .Where(runs => runs.Count() >= MaxRunsWithoutEffect && !KindsWithEffect.Contains(runs.Key))
        .Select(runs => runs.Last());

    /// <param name="lines">The lines that the nodes logged during the measurement.</param>
    public StoreKnowledge With(RunData run, IEnumerable<string> lines)
    {
        var applied = run.Faults.Where(fault => fault.AppliedNs is not null).ToList();
        var withEffect = KindsWithEffect.Union(applied.Select(fault => fault.Kind));

        // Ignore event-triggered faults, because a missing event does not show that the fault kind is ineffective.
        var byClock = run.PlannedFaults.Where(fault => fault.Trigger is null).Select(fault => fault.Id).ToHashSet();
        var hasRun = run.Summary.Complete;
        var failed = run.Faults.Where(fault => hasRun && byClock.Contains(fault.Id) && !withEffect.Contains(fault.Kind))
            .Where(fault => HadItsChance(fault, applied))
            .DistinctBy(fault => fault.Kind).Select(fault => (fault.Kind, fault.Evidence));
        return this with
        {
            Goodput = new[] { Goodput, GoodputOf(run) }.Max(),
            Failovers = Failovers.With(run),
            RestartTimes = RestartTimes.AddRange(applied.Select(RestartAfter).OfType<long>()),
            StartNanos = run.Summary.Footprint?.StartNs ?? StartNanos,
            KindsWithEffect = withEffect,
            RunsWithoutEffect = RunsWithoutEffect.AddRange(failed),
            Events = Counted(FileEventsOf(run).Concat(LogEventsOf(lines))),
        };
    }

    /// <summary>
    /// Returns the longest sequence of alphabetic words in a log line, which is used to group similar lines. Returns
    /// null if that sequence is too short.
    /// </summary>
    internal static string? PhraseOf(string line)
    {
        var longest = Words().Matches(line).Select(match => match.Value).MaxBy(words => words.Length);
        return longest?.Length >= MinPhraseLength ? longest : null;
    }

    /// <summary>
    /// Estimates a closed-loop run's goodput as the upper quartile over its time windows. The mean would be too low,
    /// because a short run has no warm-up and may include a fault. Returns null for a fixed-rate run.
    /// </summary>
    private static double? GoodputOf(RunData run)
    {
        const int WindowsPerSecond = 10;
        var counts = run.Windows
            .Where(window => PhaseNames.IsMeasured(window.Phase) && OutcomeNames.IsAnswer(window.Outcome))
            .GroupBy(window => window.TNs, (_, rows) => rows.Sum(row => row.Count))
            .Order()
            .ToList();
        return !run.Manifest.Load.IsPaced && counts.Count > 0
            ? counts[counts.Count * 3 / 4] * WindowsPerSecond : null;
    }

    /// <summary>
    /// Returns false if no node was found for the fault, or another fault had made its node unavailable.
    /// </summary>
    private static bool HadItsChance(FaultRow fault, List<FaultRow> applied)
    {
        var hasNode = FaultText.TryTarget(fault.Node, out var target)
            && (target.Kind == TargetKind.Node || target.IsGroup);
        return hasNode && !applied.Exists(other => FaultKinds.Find(other.Kind) is { TakesAway: true }
            && (other.Node == fault.Node || target.IsGroup)
            && other.AppliedNs <= fault.RequestedNs && !(other.HealedNs < fault.RequestedNs));
    }

    private static long? RestartAfter(FaultRow fault) =>
        FaultKinds.Find(fault.Kind) is { EndsNode: true, Empties: false }
            ? fault.HealedNs - fault.HealRequestedNs : null;

    private static IEnumerable<KeyValuePair<FaultTrigger, long>> FileEventsOf(RunData run) =>
        from files in run.Summary.Syncs?.FileEvents ?? []
        where !files.Path.Contains('"', StringComparison.Ordinal)
        select KeyValuePair.Create(new FaultTrigger(EventKinds.Find(files.Event)!.Value, files.Path), files.Count);

    private static IEnumerable<KeyValuePair<FaultTrigger, long>> LogEventsOf(IEnumerable<string> lines) =>
        lines.Select(PhraseOf).OfType<string>().CountBy(phrase => phrase)
            .Select(each => KeyValuePair.Create(new FaultTrigger(EventKind.LogLine, each.Key), (long)each.Value));

    private ImmutableDictionary<FaultTrigger, long> Counted(IEnumerable<KeyValuePair<FaultTrigger, long>> seen)
    {
        var all = Events.ToBuilder();
        foreach (var (trigger, count) in seen.Where(each => all.Count < MaxKindsOfEvents || all.ContainsKey(each.Key)))
        {
            all[trigger] = all.GetValueOrDefault(trigger) + count;
        }

        return all.ToImmutable();
    }

    // Matches up to eight words that are not part of a path, an address or an identifier.
    [GeneratedRegex(@"(?<![\w/\\.@-])[A-Za-z]{1,20}(?: [A-Za-z]{1,20}){0,7}(?![\w/\\@-]|\.\w)")]
    private static partial Regex Words();
}
