using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Testbed.Tests.Unit.Support;

/// <summary>
/// The numbers of summary.json by their definitions, from the history and the times of phases and faults. It
/// uses nothing of the product, on purpose. For reads and updates that start on time, with one fault.
/// </summary>
internal sealed partial class RecomputedSummary
{
    private const long Window = 100_000_000;
    private readonly List<Operation> _all = [];
    private readonly List<(string Name, long From, long Until)> _phases;
    private readonly JsonNode _summary;
    private readonly long _from;
    private readonly long _until;

    public RecomputedSummary(string directory)
    {
        var summary = _summary = JsonNode.Parse(File.ReadAllText(Path.Combine(directory, "summary.json")))!;
        using var lines = new StreamReader(new GZipStream(
            File.OpenRead(Directory.GetFiles(directory, "history*.gz").Single()), CompressionMode.Decompress));
        Dictionary<long, long> invoked = [];
        while (lines.ReadLine() is { } line)
        {
            var e = JsonNode.Parse(line)!;
            if ((string?)e["type"] == "invoke")
            {
                invoked[(long)e["process"]!] = (long)e["time"]!;
            }
            else if ((string?)e["type"] is { } type)
            {
                _all.Add(new((string)e["f"]! == "read", (long)e["key"]!, (string?)e["value"], type,
                    invoked[(long)e["process"]!], (long)e["time"]!));
            }
        }

        _phases = [.. summary["phases"]!.AsArray()
            .Select(p => ((string)p!["name"]!, (long)p["start_ns"]!, (long)p["end_ns"]!))];
        (_from, _until) = (_phases.First(p => p.Name == "steady").From, _phases[^1].From);
        Values["measured_ns"] = _until - _from;
        Check();
        foreach (var (i, row) in summary["operations"]!.AsArray().Index())
        {
            Operations($"operations.{i}.", (string)row!["phase"]!, (string)row["operation"]!);
        }

        foreach (var (i, row) in summary["downtime"]!.AsArray().Index())
        {
            Downtime($"downtime.{i}.", (string)row!["phase"]!);
        }

        foreach (var (i, row) in summary["staleness"]!.AsArray().Index())
        {
            Staleness($"staleness.{i}.", (string)row!["phase"]!);
        }

        Outage();
        var fault = File.ReadLines(Path.Combine(directory, "faults.csv")).Last().Split(',')[4..8]
            .Select(field => long.Parse(field, CultureInfo.InvariantCulture)).ToArray();
        Fault(applied: fault[0], gone: fault[1], back: fault[2], healed: fault[3]);
        Failover();
    }

    /// <summary>The numbers for which the history gives only a range, by path. They may also be null.</summary>
    private Dictionary<string, (double Low, double High)> Ranges { get; } = [];

    /// <summary>By path, such as <c>check.keys</c>; null where the summary has to have none.</summary>
    public Dictionary<string, double?> Values { get; } = [];

    /// <summary>
    /// A number that is added to the summary is among them until it is recomputed, or said not to follow from
    /// a history.
    /// </summary>
    public IEnumerable<string> Disagreements() => Numbers(_summary, "")
        .Where(number => !NotOfAHistory().IsMatch(number.Path))
        .Where(number => !Ranges.TryGetValue(number.Path, out var range)
            || number.Value < range.Low || number.Value > range.High)
        .Where(number => !Values.TryGetValue(number.Path, out var value)
            || !Agree(number.Path, number.Value, value))
        .Select(number => $"{number.Path} is {number.Value}, by the history "
            + Values.GetValueOrDefault(number.Path, double.NaN));

    /// <summary>Histograms keep three digits, and rates are rounded.</summary>
    private static bool Agree(string path, double? said, double? value) => said == value
        || ((path.EndsWith("_us", StringComparison.Ordinal)
            || path.EndsWith("_second", StringComparison.Ordinal))
            && said / value is > 0.998 and < 1.002);

    private static IEnumerable<(string Path, double? Value)> Numbers(JsonNode? node, string path) =>
        node switch
    {
        JsonObject fields => fields.SelectMany(field => Numbers(field.Value, $"{path}.{field.Key}")),
        JsonArray items => items.SelectMany((item, i) => Numbers(item, $"{path}.{i}")),
        null => [(path[1..], null)],
        _ => node.GetValueKind() == JsonValueKind.Number ? [(path[1..], (double)node)] : [],
    };

    /// <summary>What nodes, the schedule or the harness's own clock tell.</summary>
    [GeneratedRegex(@"^(exit_code|load|phases|bytes|memory|traffic|budget|nodes|client_counters|declared_lost|replicas|promises"
        + @"|read_back\.from_ns|instrument|footprint|disturbance|schedule_lag_p99_ns|attempted_share|check\.(check_seconds|counterexample)|faults\.0\.(id|caught_up_ns)"
        + @"|recoveries\.0\.observed_ns|failovers\.attempts\.0\.takeover_ns)\b")]
    private static partial Regex NotOfAHistory();

    private static double? Micros(IEnumerable<double> nanos, decimal share)
    {
        double[] sorted = [.. nanos.Order()];
        return sorted.Length > 0 && sorted[(int)Math.Ceiling(sorted.Length * share) - 1] is var value
            && double.IsFinite(value) ? value / 1000 : null;
    }

    private List<(long From, long Until)> Spans(string phase) => phase == "measured" ? [(_from, _until)]
        : [.. _phases.Where(p => p.Name == phase).Select(p => (p.From, p.Until))];

    private List<Operation> Due(bool isRead, long from, long until) =>
        _all.FindAll(o => o.IsRead == isRead && o.Start >= from && o.Start < until);

    private void Check()
    {
        var seen = _all.Where(o => o.IsRead && o.IsOk).Select(o => o.Value).ToHashSet();
        var writes = _all.FindAll(o => !o.IsRead);
        var last = _all.Where(o => o.IsRead && o.IsOk).GroupBy(o => o.Key).Select(k => k.MaxBy(o => o.Start)!)
            .ToList();
        var byValue = writes.ToDictionary(o => o.Value!);
        var newest = writes.Where(o => o.IsOk).GroupBy(o => o.Key).ToDictionary(k => k.Key, k => k.ToList());
        var lost = last.Sum(read => newest[read.Key].Count(write => write.End < read.Start
            && byValue[read.Value!] is { IsOk: true } shown && shown.End < write.Start));
        Values["check.operations"] = _all.Count;
        Values["check.keys"] = _all.DistinctBy(o => o.Key).Count();
        Values["check.acknowledged_writes"] = writes.Count(o => o.IsOk);
        Values["check.lost_writes"] = Values["lost_writes_at_least"] = lost;
        Values["check.unread_writes"] = writes.Count(o => o.IsOk && !seen.Contains(o.Value));
        Values["check.rewritten_keys"] = writes.Where(o => o.Type != "fail").CountBy(o => o.Key).Count(k => k.Value > 1);
        Values["check.indefinite_writes"] = writes.Count(o => o.Type == "info");
        Values["check.indefinite_seen"] = writes.Count(o => o.Type == "info" && seen.Contains(o.Value));

        // The run is valid, or the test has failed before.
        Values["check.stale_reads"] = Values["check.corrupt_reads"] = Values["check.suspect_writes"] = 0;
        Values["read_back.answered_keys"] = last.Count(read => read.Start >= _until);
        Values["read_back.unanswered_keys"] = last.Count(read => read.Start < _until);
    }

    /// <summary>The run is valid, so no read is stale. The last phase holds all that comes after it.</summary>
    private void Staleness(string path, string phase)
    {
        Values[path + "reads"] = Spans(phase).Sum(span =>
            Due(true, span.From, span.From == _until ? long.MaxValue : span.Until).Count(o => o.IsOk));
        foreach (var name in (string[])["stale_reads", "stale_share", "age_p50_ns", "age_p99_ns", "age_max_ns"])
        {
            Values[path + name] = 0;
        }
    }

    private void Operations(string path, string phase, string kind)
    {
        var spans = Spans(phase);
        var due = spans.SelectMany(span => Due(kind == "read", span.From, span.Until)).ToList();
        var good = due.Where(o => o.IsOk).Select(o => o.Latency).ToList();
        Values[path + "ok"] = due.Count(o => o.IsOk && o.Value is not null);
        Values[path + "not_found"] = due.Count(o => o.IsOk && o.Value is null);
        Values[path + "failed"] = due.Count(o => o.Type == "fail");
        Values[path + "unknown"] = due.Count(o => o.Type == "info");
        Values[path + "requests"] = due.Count;
        Values[path + "corrupt"] = Values[path + "shed"] = Values[path + "degraded"] = 0;
        Values[path + "goodput_per_second"] = good.Count / (spans.Sum(span => span.Until - span.From) / 1e9);
        Values[path + "latency_mean_us"] = Values[path + "service_mean_us"] = good.Average(ns => (double?)ns) / 1000;
        Values[path + "latency_max_us"] = Micros(good, 1);
        foreach (var (name, share) in new[] { ("50", 0.5m), ("90", 0.9m), ("95", 0.95m), ("99", 0.99m),
            ("999", 0.999m) })
        {
            Values[$"{path}latency_p{name}_us"] = Values[$"{path}service_p{name}_us"] = Micros(good, share);
            Values[$"{path}offered_p{name}_us"] = Micros(due.Select(o => o.Latency), share);
        }
    }

    /// <summary>The times of at least 100 ms from a request until the next answer of its kind.</summary>
    private List<(long From, long Until)> Silent(bool isRead)
    {
        var kind = _all.FindAll(o => o.IsRead == isRead);
        long[] answers = [.. kind.Where(o => o.IsOk).Select(o => o.End).Order()];
        return [.. answers.Zip(answers.Skip(1)).Where(gap => gap.Second - gap.First >= Window)
            .Select(gap => (From: kind.Where(o => o.End > gap.First && o.Start / Window >= (gap.First / Window) - 1)
                .Min(o => Math.Max(o.Start, gap.First)), Until: gap.Second))
            .Where(gap => gap.Until - gap.From >= Window)];
    }

    private void Downtime(string path, string phase)
    {
        Values[path + "read_ns"] = Within(Silent(true));
        Values[path + "write_ns"] = Within(Silent(false));
        Values[path + "either_ns"] = Within([.. Silent(true), .. Silent(false)]);

        // Within a partial outage, a gap of one or two requests counts only if the other kind confirms it.
        if ((bool)_summary["outages"]![0]!["is_partial"]!)
        {
            foreach (var name in (string[])["read_ns", "write_ns", "either_ns"])
            {
                Ranges[path + name] = (0, Values[path + name]!.Value);
            }
        }

        double Within(List<(long From, long Until)> gaps)
        {
            long[] edges = [.. gaps.Concat(Spans(phase)).SelectMany(gap => new[] { gap.From, gap.Until }).Order()];
            return edges.Zip(edges.Skip(1)).Where(part => Has(gaps, part.First) && Has(Spans(phase), part.First))
                .Sum(part => part.Second - part.First);
        }

        static bool Has(List<(long From, long Until)> spans, long at) =>
            spans.Exists(s => s.From <= at && at < s.Until);
    }

    /// <summary>The only outage: one long silence, or else the time in which requests were sent in vain.</summary>
    private void Outage()
    {
        var kinds = ((bool[])[true, false]).Select(isRead =>
        {
            var failed = _all.Where(o => o.IsRead == isRead && !o.IsOk).Select(o => o.Start).ToList();
            var unserved = _all.Where(o => o.IsRead == isRead && o.IsOk && o.Latency >= Window
                && o.Start / Window <= failed.Max() / Window).Select(o => o.End).Concat(failed).Max();
            var (from, until) = Silent(isRead)
                .FirstOrDefault(gap => gap.Until - gap.From > 10 * Window, (From: failed.Min(), Until: unserved));
            var next = _all.Find(o => o.IsRead == isRead && o.IsOk && o.End == until)?.Start ?? 0;
            Values[isRead ? "outages.0.read_ns" : "outages.0.write_ns"] = until - from;
            return (From: from, Until: until, Unobserved: Math.Max(0, next - unserved));
        }).ToList();
        var start = kinds.Min(kind => kind.From);
        var end = kinds.Max(kind => kind.Until);
        Values["outages.0.start_ns"] = start;
        Values["outages.0.end_ns"] = end;
        Values["outages.0.length_ns"] = end - start;
        Ranges["outages.0.min_length_ns"] = (end - start - (2 * Window), end - start);
        Ranges["outages.0.max_length_ns"] = (end - start, end - start + (2 * Window));
        Values["outages.0.unobserved_ns"] = kinds.MaxBy(kind => kind.Until - kind.From).Unobserved;
        Values["outages.0.failed"] = _all.Count(o => !o.IsOk);
        Values["outages.0.stale_reads"] = Values["check.stale_reads"];
        Values["outages.0.lost_writes"] = Values["check.lost_writes"];
        Values["outages.0.lost_here_or_later"] = 0;
        Values["outages.0.fault_ids.0"] = (double)_summary["faults"]![0]!["id"]!;
        foreach (var (i, row) in _summary["outside_outages"]!.AsArray().Index())
        {
            const long Second = 10 * Window;
            var (from, until) = (string)row!["when"]! == "before" ? (_from, start - Window) : (end, _until);
            var due = Due((string)row["operation"]! == "read", (from + Second - 1) / Second * Second, until / Second * Second);
            Values[$"outside_outages.{i}.sent"] = due.Count;
            Values[$"outside_outages.{i}.p50_us"] = Micros(due.Select(o => o.Latency), 0.5m);
            Values[$"outside_outages.{i}.p99_us"] = Micros(due.Select(o => o.Latency), 0.99m);
        }
    }

    /// <summary>A scheduled kill of the primary is one attempt, whose rejoining and losses are not measured.</summary>
    private void Failover()
    {
        var down = Values["outages.0.write_ns"];
        Values["failovers.planned"] = 0;
        Values["failovers.median_writes_down_ns"] = down;
        Values["failovers.worst_writes_down_ns"] = down;
        Values["failovers.attempts.0.fault_id"] = Values["outages.0.fault_ids.0"];
        Values["failovers.attempts.0.start_ns"] = Values["faults.0.applied_ns"];
        Values["failovers.attempts.0.writes_down_ns"] = down;
        Values["failovers.attempts.0.outages.0"] = 0;
        Values["failovers.attempts.0.rejoined_ns"] = null;
        Values["failovers.attempts.0.lost_writes"] = null;
    }

    private void Fault(long applied, long gone, long back, long healed)
    {
        var windows = _all.Where(o => o.Start < _until).ToLookup(o => o.Start / Window);
        long[] measured = [.. windows.Select(w => w.Key).Where(w => w * Window >= _from).Order()];
        long[] before = [.. measured.Where(w => (w + 1) * Window <= applied)];
        long[] after = [.. measured.Where(w => w >= applied / Window)];
        long[] near = [.. after.Where(w => w <= (healed + 5_000_000_000) / Window)];
        var usual = Median(before);
        var isKnown = before.Length >= 10;
        var success = new[] { true, false }.Max(isRead =>
            Due(isRead, (gone + Window - 1) / Window * Window, _until).Where(o => o.IsOk)
                .Min(o => o.End)) / Window;
        Values["faults.0.applied_ns"] = applied;
        Values["faults.0.healed_ns"] = healed;
        Values["faults.0.detect_ns"] = near.Where(w => w * Window < back && (IsSlow(w) || HasFailure(w)))
            .Min(w => (long?)Math.Max(0, (w * Window) - applied));
        Values["faults.0.first_success_ns"] = (success * Window) - applied;
        Values["faults.0.full_recovery_ns"] = after.Where(w => w >= success && isKnown && IsCalmFrom(w))
            .Min(w => (long?)(w * Window) - applied);
        Values["recoveries.0.fault_id"] = 1;
        Values["recoveries.0.start_ns"] = Values["recoveries.0.from_ns"] = applied;
        Values["recoveries.0.took_ns"] = Values["faults.0.full_recovery_ns"];
        Values["faults.0.ok_while_down"] = _all.Count(o => o.IsOk && o.Start >= gone && o.End <= back);
        (Values["while_down.nodes"], Values["while_down.from_ns"], Values["while_down.until_ns"]) =
            (1, gone, back);
        foreach (var (i, isRead, name) in new[] { (0, true, "read"), (1, false, "write") })
        {
            var down = Due(isRead, gone, back);
            Values[$"while_down.operations.{i}.offered"] = down.Count;
            Values[$"while_down.operations.{i}.ok"] = down.Count(o => o.IsOk && o.End <= back);
            Values[$"while_down.operations.{i}.offered_p99_us"] = Micros(down.Select(o => o.Latency), 0.99m);
            Values[$"faults.0.unavailable_{name}_ns"] = Values[$"outages.0.{name}_ns"];

            Values[$"while_down.operations.{i}.ok_later"] = down.Count(o => o.IsOk && o.End > back);
            Values[$"faults.0.{name}_stall_ns"] = Values[$"outages.0.{name}_ns"];
            Values[$"key_outage.{name}_ns"] = Values[$"outages.0.{name}_ns"];
        }

        bool HasFailure(long w) => windows[w].Any(o => !o.IsOk);
        bool IsSlow(long w) =>
            isKnown && windows[w].Any(o => o.End - o.Start > Math.Max(10_000 * usual, 50e6));
        bool IsDeaf(long w, bool isRead) =>
            windows[w].Any(o => o.IsRead == isRead) && !windows[w].Any(o => o.IsRead == isRead && o.IsOk);

        double Median(IEnumerable<long> some) => some.Select(w => windows[w].Where(o => o.IsOk)
                .GroupBy(o => o.IsRead).Max(kind => Micros(kind.Select(o => o.Latency), 0.99m)))
            .OfType<double>().Order().ToList() is { Count: > 0 } p99 ? p99[p99.Count / 2]
                : double.PositiveInfinity;

        bool IsCalmFrom(long first)
        {
            long[] calm = [.. after.Where(w => w >= first && w < first + 50)];
            return first + 49 <= measured[^1] && !IsSlow(first) && !HasFailure(first)
                && calm.Count(IsSlow) <= 2
                && !calm.Any(w => IsDeaf(w, true) || IsDeaf(w, false)) && Median(calm) <= 1.5 * usual
                && calm.Sum(w => windows[w].Count(o => o.IsOk))
                    >= 0.95 * 50 * before.Average(w => windows[w].Count(o => o.IsOk));
        }
    }

    private sealed record Operation(bool IsRead, long Key, string? Value, string Type, long Start, long End)
    {
        public bool IsOk => Type == "ok";

        public double Latency => IsOk ? End - Start : double.PositiveInfinity;
    }
}
