using System.Text.Json;
using System.Text.Json.Serialization;
using CsvHelper;

namespace Testbed.Results;

/// <summary>The result of taking a primary away. These names are stored in files, so never rename one.</summary>
[JsonConverter(typeof(FailoverOutcomeConverter))]
public enum FailoverOutcome
{
    TookOver,
    NobodyTookOver,

    /// <summary>The store has no primary that the harness can see, and the other nodes accepted writes.</summary>
    NoPrimary,

    /// <summary>The user's only node was restarted at once, or a Pod was back before another node took over.</summary>
    Restarted,
}

/// <summary>The failovers of a run.</summary>
/// <param name="Planned">The value of <c>--failovers</c>, or 0 if other faults happened to kill a primary.</param>
public sealed record FailoverMetrics(int Planned, IReadOnlyList<Failover> Attempts)
{
    [JsonIgnore]
    public IReadOnlyList<Failover> Completed => [.. Attempts.Where(each => each.IsCompleted)];

    /// <summary>The median of the completed failovers' <see cref="Failover.WritesDownNs"/>.</summary>
    public long? MedianWritesDownNs
    {
        get
        {
            var sorted = Completed.Select(each => each.WritesDownNs).OfType<long>().Order().ToList();
            return sorted.Count == 0 ? null : (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
        }
    }

    public long? WorstWritesDownNs => Completed.Max(each => each.WritesDownNs);
}

/// <summary>
/// One attempt to replace a primary, as it is stored. Reports read it as an <see cref="Incident"/>. Times are in ns
/// since the start of the run.
/// </summary>
/// <param name="Primary">A node such as <c>n0</c>, or the name that a server behind one address gives itself.</param>
/// <param name="StartNs">The time of the fault, or at which the trigger command was started.</param>
public sealed record Failover(int FaultId, string Primary, long StartNs, FailoverOutcome Outcome)
{
    /// <summary>Stands in <see cref="Unasked"/> for the members whose addresses the run does not have.</summary>
    public const string OtherMembers = "other members";

    [JsonIgnore]
    public bool IsCompleted => Outcome != FailoverOutcome.NobodyTookOver;

    public string? Successor { get; init; }

    /// <summary>If no successor was seen, the nodes that could not be asked. Null if all members were.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Unasked { get; init; }

    /// <summary>The time at which a probe first saw the successor.</summary>
    public long? TakeoverNs { get; init; }

    /// <summary>A node that took over only after the wait had expired, or the old primary had returned.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LateSuccessor { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? LateTakeoverNs { get; init; }

    /// <summary>The time at which the cluster was complete again. Null if that was not observed.</summary>
    public long? RejoinedNs { get; init; }

    /// <summary>
    /// The time for which writes were affected, in all of the failover's outages. If it caused none, this is the
    /// longest wait of a write. See <see cref="FailoverAnalysis.WritesDown"/> for the outage of one shard.
    /// </summary>
    public long? WritesDownNs { get; init; }

    /// <summary>The positions in <see cref="Summary.Outages"/> of its outages of writes, longest first.</summary>
    public IReadOnlyList<int> Outages { get => field ?? []; init; }

    /// <summary>Null if the losses have no time, and in runs without <c>--failovers</c>.</summary>
    public long? LostWrites { get; init; }
}

/// <summary>A row of <c>failovers.csv</c>. See <see cref="Failover"/>.</summary>
[CsvRecord]
public sealed partial record FailoverRow(
    [CsvColumn("fault_id")] int FaultId,
    [CsvColumn("outcome")] string Outcome,
    [CsvColumn("primary")] string Primary,
    [CsvColumn("successor")] string Successor,
    [CsvColumn("start_ns")] long StartNs,
    [CsvColumn("takeover_ns")] long? TakeoverNs,
    [CsvColumn("rejoined_ns")] long? RejoinedNs,
    [CsvColumn("writes_down_ns")] long? WritesDownNs,
    [CsvColumn("outages")] int Outages,
    [CsvColumn("lost_writes")] long? LostWrites,
    [CsvColumn("late_successor")] string LateSuccessor = "",
    [CsvColumn("late_takeover_ns")] long? LateTakeoverNs = null,
    [CsvColumn("app_outcome")] string AppOutcome = "",
    [CsvColumn("app_down_ns")] long? AppDownNs = null)
{
    public static FailoverRow Of(Failover failover, AppRecovery? app = null) => new(
        failover.FaultId, Word(failover.Outcome), failover.Primary,
        failover.Successor ?? "", failover.StartNs, failover.TakeoverNs, failover.RejoinedNs, failover.WritesDownNs,
        failover.Outages.Count, failover.LostWrites, failover.LateSuccessor ?? "", failover.LateTakeoverNs,
        Word(app?.Outcome), app?.DownNs);

    private static string Word(Enum? value) => JsonNamingPolicy.SnakeCaseLower.ConvertName(value?.ToString() ?? "");
}

internal sealed class FailoverOutcomeConverter()
    : JsonStringEnumConverter<FailoverOutcome>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
