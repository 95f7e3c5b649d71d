using System.Globalization;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>
/// Builds the closing sections of a report: where the numbers come from, how to read them, and what was not tested.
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

    /// <summary>Lists the runs of a comparison, each with the configuration that it belongs to.</summary>
    public static Section Runs(
        IEnumerable<(string Side, RunAnalysis Run)> runs, params IReadOnlyList<Block> more) =>
        new("Runs",
        [
            .. more,
            Table.Of(runs).Text("run", r => r.Run.Run.Manifest.RunId).Text("side", r => r.Side)
                .Text("verdict", r => r.Run.Status.Word + NoiseText.Doubt(r.Run.Run.Summary.IsDisturbed))
                    .Number("load", r => RunWords.Load(r.Run.Run.Manifest))
                .Number("goodput", r => Units.Rate(r.Run.Goodput))
                    .Number("lost writes", r => LossText.Count(r.Run))
                .Number("seed", r => r.Run.Run.Manifest.Seed.ToString(CultureInfo.InvariantCulture)),
        ]) { In = Media.Page };

    public static Section NotTested(IEnumerable<RunAnalysis> runs) =>
        new("What was not tested",
            new Paragraphs([.. Untested([.. runs.Select(r => r.Run)])], ParagraphStyle.Bullets))
        {
            In = Media.Page,
        };

    public static Section HowToRead(IReadOnlyList<string> lines) =>
        Section.Appendix("How to read this page", new Paragraphs(lines, ParagraphStyle.Bullets));

    public static string Clock(ReportClock clock) =>
        $"0 s is the start of measurement, {Units.Seconds(clock.OriginSeconds)} after the run began; "
        + "warm-up times are negative. Times in the run's files are relative to the start of the run.";

    public static IEnumerable<string> Terms(IEnumerable<RunAnalysis> runs) =>
    [
        "Latency is measured from an operation's intended start, so an outage shows as latency and not as "
        + "fewer samples; service time is measured from the actual start. Percentiles cover all operations, and read "
        + "\"no answer\" if too many failed. Charts show the latencies of successful operations.",
        "Goodput counts operations that were answered (ok or not found). Failed operations had no effect. "
        + "Unknown operations may have taken effect, and the checker reports how many did. "
        + "Shed operations were never sent.",
        "Operations are grouped into 100 ms windows by intended start. For goodput, one that took 100 ms or more "
        + "counts when it was answered, so a store that clears a backlog exceeds 100 % of the offered load. Red strips "
        + "mark windows in which operations were scheduled and none succeeded.",
        "Shaded intervals run from when a fault was actually applied to when it was healed.",
        "An outage lasts from the first request without a prompt answer until the next success, whatever the timeout. "
        + "If requests only waited and none failed, it is called a stall. "
        + "The longest wait at a fault is the length of its outage, or below 100 ms the longest wait of a request that met it. "
        + "\"Noticed\" and \"full service\" (five stable seconds) are measured from the fault, with a resolution of 100 ms.",
        "Lost writes are a lower bound: a loss cannot be detected if the write was overwritten before being read.",
        .. runs.All(r => r.Run.Manifest.SystemFacts.HidesStored) ? Array.Empty<string>() :
        [
            "Stored values count only values (or their coded elements), as the ratio by design does; the total adds keys and "
                + "metadata.",
        ],
        "The percentile axis spaces 90, 99 and 99.9 evenly; a curve ends where it runs out of samples.",
    ];

    private static IEnumerable<string> Untested(RunData[] runs)
    {
        HashSet<string> kinds = [.. runs.SelectMany(r => r.Faults).Select(f => f.Kind)];
        string? If(Func<Manifest, bool> applies, string text) =>
            runs.Any(r => applies(r.Manifest)) ? text : null;
        string? At(Durability level, string text) =>
            If(m => m.Nodes > 0 && m.Durability == level.Word(), $"Durability {level.Word()}: {text}");
        static bool IsOn(Manifest m, ClusterKind kind) => m.Cluster == kind.Name();
        static bool HasContainers(Manifest m) => m.ClusterFacts.ContainsKey("containers");
        string?[] lines =
        [
            At(Durability.Memory,
                "nothing is written to disk. A restarted node starts empty; a power failure of "
                + "all nodes loses everything."),
            At(Durability.Os,
                "a write is acknowledged once the operating system has it. It survives a killed "
                + "process, but not a power failure."),
            At(Durability.Fsync,
                "a write is acknowledged once it is flushed. Whether the disk honors flushes was not tested."),
            .. FaultKinds.All.Where(kind => kinds.Contains(kind.Name) && kind.Untested is not null)
                .Select(kind => If(m => !IsOn(m, ClusterKind.Attach) || (HasContainers(m) && kind.EndsNode),
                    kind.Untested!)),
            If(m => IsOn(m, ClusterKind.Attach) && kinds.Count > 0 && !HasContainers(m),
                "Faults were injected by commands from the store description. Probes confirmed that they took effect; side effects were not checked."),
            If(m => m.HasRelay,
                "The latency of an application in the cluster: all latencies include the API server and a relay Pod."),
            kinds.Count > 0 || runs.Any(run => run.Summary.Outages is [_, ..]) ? null
                : "No fault was applied, so availability under failures was not tested.",
            If(m => m.Nodes > 0 && IsOn(m, ClusterKind.Process),
                "Nodes and load generator share one machine and its "
                + "loopback: no real network, no independent clocks or disks, and the generator takes CPU from the "
                + "nodes."),
            If(m => IsOn(m, ClusterKind.Docker), "Nodes are containers on one engine: they have separate virtual "
                + "networks, but share one kernel, one clock and one disk."),
            If(m => m.Options.GetValueOrDefault("node_disk_bytes") is { Length: > 0 },
            "Size-limited volumes "
            + "are held in memory: writes cause no disk I/O, and fsync is free."),
            "Linearizability is checked per key. Nothing is claimed about scans across keys.",
        ];
        return lines.OfType<string>().Distinct();
    }

    private static IEnumerable<(string Name, string? Value)> Rows(Manifest m) =>
    [
        ("run", m.RunId), ("started", m.StartedUtc), ("setting", RunWords.Setting(m)),
        ("commit", m.Commit + (m.Dirty ? " with uncommitted changes" : "")),
        ("node source", m.KnownNodeSource),
        ("codec kernel", m.CodecKernel),
        .. Group("cluster", m.ClusterFacts), .. Group("machine", m.Machine), .. Group("version", m.Versions),
    ];

    private static IEnumerable<(string, string?)> Group(
        string name, IReadOnlyDictionary<string, string> pairs) =>
        pairs.OrderBy(p => p.Key, StringComparer.Ordinal).Select(p => ($"{name} {p.Key}",
            p.Key.EndsWith("_bytes", StringComparison.Ordinal)
                && long.TryParse(p.Value, CultureInfo.InvariantCulture, out long bytes)
                ? $"{Units.Bytes(bytes)} ({p.Value})" : (string?)p.Value));
}
