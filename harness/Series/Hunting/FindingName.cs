using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// The name that identifies a finding, such as <c>lost-writes/power-off</c>. It omits nodes, keys and times, so that
/// the same failure has the same name in every hunt.
/// </summary>
/// <param name="Symptom">The type of failure. For a panic, a colon and words from its message are appended.</param>
/// <param name="Harm">The kind of fault that destroyed data in the run, or null if there was none.</param>
internal sealed record FindingName(string Symptom, FaultKind? Harm)
{
    private static readonly Dictionary<CauseKind, string> Symptoms = new()
    {
        [CauseKind.CorruptRead] = "corrupt-values",
        [CauseKind.Crashed] = "crash",
        [CauseKind.NodeEnded] = "crash",
        [CauseKind.RefusedToStart] = "does-not-start",
        [CauseKind.AllowedStop] = "does-not-start",
        [CauseKind.OutOfMemory] = "out-of-memory",
        [CauseKind.KeysUnanswered] = "no-answer",
    };

    /// <param name="suspect">The failure to name, as returned by <see cref="Suspects"/>.</param>
    /// <param name="known">The known findings. If the failure has several names, a known one is preferred.</param>
    public static FindingName Of(Cause suspect, Summary run, params IReadOnlyList<FindingName> known)
    {
        var names = NamesOf(SymptomsOf(suspect, run)[0], run);
        return names.Find(name => known.Any(each => each.Covers(name))) ?? names[0];
    }

    /// <summary>Returns the finding names under which a lost write in this run could be reported.</summary>
    public static List<FindingName> OfLostWrite(Summary run) => NamesOf(SymptomOf(Promise.NoLostWrites), run);

    /// <summary>
    /// Returns the symptom part of a failure's name. For an uncaught exception, the symptom without its message
    /// follows, because the message may differ in each repeat.
    /// </summary>
    public static IReadOnlyList<string> SymptomsOf(Cause suspect, Summary run)
    {
        var symptom = Symptoms.GetValueOrDefault(suspect.Kind) ?? SymptomOf(suspect.Promise ?? Promise.Linearizable);
        var lines = Suspects.StopOf(suspect, run)?.LastLines ?? [];
        if (CrashWords.Of(lines) is not { } words)
        {
            return [symptom];
        }

        var specific = $"{symptom}:{words}";
        return CrashWords.AlarmPhrase(lines) is null ? [specific, symptom] : [specific];
    }

    /// <summary>Parses a finding's name. Throws <see cref="FormatException"/> if it is invalid.</summary>
    public static FindingName Parse(string text)
    {
        var parts = text.Trim().ToLowerInvariant().Split('/', 2);
        var harm = Harms.FirstOrDefault(kind => kind.Name == parts[^1]);
        var symptoms = Symptoms.Values.Concat(Enum.GetValues<Promise>().Select(SymptomOf));
        if (!symptoms.Contains(parts[0].Split(':')[0]) || (parts.Length > 1 && harm is null))
        {
            throw Forms.Wrong(text, "is not the name of a finding; use a name printed by 'harness hunt', such as 'lost-writes/power-off'");
        }

        return new FindingName(parts[0], harm);
    }

    /// <summary>
    /// Returns true if this name matches the other. A name without a fault kind matches any kind, because that failure
    /// can also occur in a run that happens to destroy data.
    /// </summary>
    public bool Covers(FindingName other) => Symptom == other.Symptom && (Harm is null || Harm == other.Harm);

    public override string ToString() => Harm is null ? Symptom : $"{Symptom}/{Harm}";

    private static IEnumerable<FaultKind> Harms =>
        FaultKinds.All.Where(kind => kind.Harm != DataHarm.None || !DenseSchedules.KeepsData(kind));

    private static List<FindingName> NamesOf(string symptom, Summary run)
    {
        var applied = run.Faults.Where(fault => fault.AppliedNs is not null).Select(fault => fault.Kind).ToHashSet();
        var harms = Harms.Where(kind => applied.Contains(kind.Name)).DefaultIfEmpty();
        return [.. harms.Select(harm => new FindingName(symptom, harm))];
    }

    private static string SymptomOf(Promise broken) => broken switch
    {
        Promise.NoLostWrites => "lost-writes",
        Promise.Converges => "replicas-differ",
        Promise.Staleness => "too-stale",
        _ => "not-" + PromiseText.Of(broken),
    };
}
