using System.Text.Json;
using System.Text.Json.Serialization;
using CsvHelper;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>The result of checking one guarantee, whether or not the store promises it.</summary>
/// <param name="Held">Whether the guarantee held, or null if it could not be checked.</param>
/// <param name="Found">A description of the violation, or the reason why the check was not possible. May be
/// empty.</param>
public sealed record PromiseFinding(
    [property: JsonConverter(typeof(PromiseJson))] Promise Promise, bool IsPromised, bool? Held, string Found)
{
    /// <summary>
    /// True if the store declares this guarantee, but it does not apply to the run's workload or size.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOutOfScope { get; init; }

    /// <summary>The staleness bound, if one was promised.</summary>
    public long? BoundNs { get; init; }

    /// <summary>A description of the smallest counterexample.</summary>
    public string? Example { get; init; }
}

internal sealed class PromiseJson()
    : JsonStringEnumConverter<Promise>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false);

/// <summary>
/// A row of <c>staleness.csv</c>: the reads that started in one phase and were served by one node. The ages cover only
/// stale reads, and are 0 if there were none.
/// </summary>
[CsvRecord]
public sealed partial record StalenessRow(
    [CsvColumn("phase")] string Phase,
    [CsvColumn("node")] string Node,
    [CsvColumn("reads")] long Reads,
    [CsvColumn("stale_reads")] long StaleReads,
    [CsvColumn("stale_share")] double StaleShare,
    [CsvColumn("age_p50_ns")] long AgeP50Ns,
    [CsvColumn("age_p99_ns")] long AgeP99Ns,
    [CsvColumn("age_max_ns")] long AgeMaxNs)
{
    /// <summary>The node name of the row that covers all reads, including those served by an unknown node.</summary>
    public const string AllNodes = "all";
}

/// <summary>
/// A row of <c>anomalies.csv</c>: a 100 ms window in which stale reads started or lost writes were acknowledged. The
/// node is empty if unknown.
/// </summary>
[CsvRecord]
public sealed partial record AnomalyRow(
    [CsvColumn("t_ns")] long TNs,
    [CsvColumn("node")] string Node,
    [CsvColumn("stale_reads")] long StaleReads,
    [CsvColumn("age_max_ns")] long AgeMaxNs,
    [CsvColumn("lost_writes")] long LostWrites);
