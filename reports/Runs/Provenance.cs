using System.Globalization;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// How pages end: where the numbers come from, how to read them, and what they do not show.
/// </summary>
internal static class Provenance
{
    public static Labelled Again(string command) => new("again", command) { IsCommand = true };

    public static Section Of(Manifest m, string heading) => Section.Appendix(heading,
        new LabelledList(Again(AgainCommand.Of(m))),
        Table.Of(Rows(m).Where(row => row.Value is not null)).Text("what", r => r.Name)
            .Text("value", r => r.Value!),
        Section.Appendix("All resolved options", Pairs(m.Options)),
        Section.Appendix("Workload properties", Pairs(m.WorkloadProperties)),
        Section.Appendix("Fault plan, as saved before the run", new Listing("plan", m.FaultPlan ?? "")));

    public static Table Pairs(IEnumerable<KeyValuePair<string, string>> pairs) =>
        Table.Of(pairs.OrderBy(p => p.Key, StringComparer.Ordinal)).Text("name", p => p.Key)
            .Text("value", p => p.Value);

    /// <summary>The runs behind a comparison, each with its side.</summary>
    public static Section Runs(
        IEnumerable<(string Side, Findings Run)> runs, params IReadOnlyList<Block> more) =>
        new("Runs",
        [
            .. more,
            Table.Of(runs).Text("run", r => r.Run.Run.Manifest.RunId).Text("side", r => r.Side)
                .Text("verdict", r => r.Run.Standing.Word + FaultSentences.Doubt(r.Run.Run.Summary.IsDisturbed))
                    .Number("load", r => RunWords.Load(r.Run.Run.Manifest))
                .Number("goodput", r => Units.Rate(r.Run.Goodput))
                    .Number("lost writes", r => LossText.Count(r.Run))
                .Number("seed", r => r.Run.Run.Manifest.Seed.ToString(CultureInfo.InvariantCulture)),
        ]) { In = Media.Page };

    public static Section NotTested(IEnumerable<Findings> runs) =>
        new("What was not tested",
            new Paragraphs([.. Untested([.. runs.Select(r => r.Run)])], ParagraphStyle.Bullets))
        {
            In = Media.Page,
        };

    public static Section HowToRead(IReadOnlyList<string> lines) =>
        Section.Appendix("How to read this page", new Paragraphs(lines, ParagraphStyle.Bullets));

    public static string Clock(ReportClock clock) =>
        $"0 s is where the measured time begins, {Units.Seconds(clock.OriginSeconds)} after the run's start; "
        + "warm-up is negative. Times in the files of the run count from its start.";

    public static IEnumerable<string> Terms(IEnumerable<Findings> runs) =>
    [
        "Latency counts from the intended start of an operation, so an outage shows as latency and not as "
            + "fewer samples; service time counts from the actual start. A percentile is of all operations: it is "
            + "\"no answer\" where so many failed. Charts draw the latencies of those that succeeded.",
        "Goodput counts operations that were answered (ok or not found). Failed ones certainly had no effect; "
            + "the effect of unknown ones was not known to the client, and the checker says how many took "
            + "effect; shed ones were never sent.",
        "Windows are 100 ms wide, by intended start. Red strips mark windows in which operations were "
            + "wanted and none succeeded.",
        "Shaded times run from the moment a fault was applied to the moment it was healed, as observed.",
        "A stall is the longest time a client got no answer, from the first fault on: the slowest operation, "
            + "timeouts included, the longest stretch of windows without a success, or the longest time in which "
            + "one key only failed. Noticed, first success and full service (five calm seconds) count from the "
            + "fault, to a window of 100 ms.",
        "Lost writes are a lower bound: the loss of a write that was overwritten before it was read cannot be seen.",
        .. runs.All(r => r.Run.Manifest.SystemFacts.HidesStored) ? Array.Empty<string>() :
        [
            "Stored payload is values (or their elements) alone, which theory speaks of; the total adds keys and "
                + "metadata.",
        ],
        "The percentile axis gives each nine the same room; a curve ends where its samples end.",
    ];

    private static IEnumerable<string> Untested(RunData[] runs)
    {
        HashSet<string> kinds = [.. runs.SelectMany(r => r.Faults).Select(f => f.Kind)];
        string? If(Func<Manifest, bool> applies, string text) =>
            runs.Any(r => applies(r.Manifest)) ? text : null;
        string? At(Durability level, string text) =>
            If(m => m.Nodes > 0 && m.Durability == level.Word(), $"Durability {level.Word()}: {text}");
        static bool IsOn(Manifest m, ClusterKind kind) => m.Cluster == kind.Name();
        string?[] lines =
        [
            At(Durability.Memory,
                "nothing is written to disk. A restarted node starts empty; a power failure of "
                + "all nodes loses everything."),
            At(Durability.Os,
                "a write is acknowledged once the operating system has it. It survives a killed "
                + "process, not a power failure."),
            At(Durability.Fsync,
                "a write is acknowledged once it is flushed. Whether the disk obeyed was not tested."),
            .. FaultKinds.All.Where(kind => kinds.Contains(kind.Name) && kind.Untested is not null)
                .Select(kind => If(m => !IsOn(m, ClusterKind.Attach), kind.Untested!)),
            If(m => IsOn(m, ClusterKind.Attach) && kinds.Count > 0,
                "Faults were commands of the description: probes showed that they acted, not what else they did."),
            kinds.Count > 0 ? null
                : "No fault was applied: nothing is said about availability under failures.",
            If(m => m.Nodes > 0 && IsOn(m, ClusterKind.Process),
                "Nodes and load generator share one machine and its "
                + "loopback: no real network, no independent clocks or disks, and the generator takes CPU from the "
                + "nodes."),
            If(m => IsOn(m, ClusterKind.Docker), "Nodes are containers of one engine: networks of their own, but "
                + "virtual ones, one kernel, one clock and one disk."),
            If(m => m.Options.GetValueOrDefault("node_disk_bytes") is { Length: > 0 },
            "Volumes of a limited size "
                + "lie in memory: what is written there costs no disk, and an fsync nothing."),
            "Linearizability is checked per key. Nothing is claimed about scans across keys.",
        ];
        return lines.OfType<string>().Distinct();
    }

    private static IEnumerable<(string Name, string? Value)> Rows(Manifest m) =>
    [
        ("run", m.RunId), ("started", m.StartedUtc), ("setting", RunWords.Setting(m)),
        ("commit", m.Commit + (m.Dirty ? " with uncommitted changes" : "")),
        ("source of the nodes", m.KnownNodeSource),
        ("kernel of the code", m.CodecKernel),
        .. Group("cluster", m.ClusterFacts), .. Group("machine", m.Machine), .. Group("version", m.Versions),
    ];

    private static IEnumerable<(string, string?)> Group(
        string name, IReadOnlyDictionary<string, string> pairs) =>
        pairs.OrderBy(p => p.Key, StringComparer.Ordinal).Select(p => ($"{name} {p.Key}",
            p.Key.EndsWith("_bytes", StringComparison.Ordinal)
                && long.TryParse(p.Value, CultureInfo.InvariantCulture, out long bytes)
                ? $"{Units.Bytes(bytes)} ({p.Value})" : (string?)p.Value));
}
