using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Workloads;

namespace Testbed.Harness.Planning.DataSets;

/// <summary>
/// The description of a data set, which is stored next to its records. An outdated description weakens the check of a
/// run but cannot make it wrong, because only the writes that it lists are assumed to be settled.
/// </summary>
/// <param name="Prefix">The random prefix of the keys. A new data set with the same name gets a new prefix.</param>
/// <param name="Properties">The workload properties that determine the key names and the record sizes.</param>
/// <param name="IsRemoved">True if the records are gone, and the description remains only for active runs. Without it,
/// they could not distinguish the removal from a store that has lost all its data.</param>
internal sealed record DataSet(
    string Schema, string Prefix, long Records, RecordSizes Sizes, IReadOnlyDictionary<string, string> Properties,
    DataSetLoad Load, IReadOnlyList<DataSetWriter> Writers, bool IsBeingRemoved = false, bool IsRemoved = false)
{
    public const string CurrentSchema = "testbed.data-set/1";
    public const int MaxWriters = 64;

    /// <summary>The first writers are never dropped, because they loaded the records.</summary>
    private const int FirstWritersKept = 16;

    private const int PrefixDigits = 10;

    /// <summary>The IDs below this one are those of ordinary runs and their generators.</summary>
    private const int MinWriterId = 1000;

    [JsonIgnore]
    public string LoadText => $"{Units.Count(Load.Records, "record")} of {Sizes}, loaded in {Units.Seconds(Load.Seconds)} "
        + $"({Units.Count((long)(Load.Records / Math.Max(Load.Seconds, 1e-3)))} records/s); latency of a "
        + (Load.BatchRecords == 1 ? "put" : $"batch of {Units.Count(Load.BatchRecords)}")
        + $": mean {Units.Micros(Load.MeanUs)}, p50 {Units.Micros(Load.P50Us)}, p99 {Units.Micros(Load.P99Us)}";

    /// <summary>True if a run has not signed off. It may be active, or it may have been killed.</summary>
    [JsonIgnore]
    public bool IsInUse => Writers.Any(writer => !writer.HasEnded);

    private int ZeroPadding =>
        int.TryParse(Properties.GetValueOrDefault("zeropadding"), CultureInfo.InvariantCulture, out var digits) ? digits : -1;

    // Anybody can edit the description, and it decides which keys are written and deleted.
    private bool IsWellFormed => Schema == CurrentSchema && IsPrefix(Prefix)
        && Records > 0 && Load.Records >= 0 && Load.Records <= Records
        && ZeroPadding is >= 0 and <= KeyFormat.MaxZeroPadding
        && Properties.All(p => DataSetRules.IsOfLayout(p.Key) && p.Value?.All(char.IsAsciiLetterOrDigit) == true)
        && Writers.All(writer => writer is { Id: >= MinWriterId and < ValueIdentity.WholeNumbers })
        && Writers.DistinctBy(writer => writer.Id).Count() == Writers.Count;

    public static bool IsPrefix(string text) =>
        text is { Length: PrefixDigits + 1 } and [.. var digits, ':'] && digits.All(char.IsAsciiHexDigitLower);

    public static DataSet Empty(WorkloadSpec workload) => new(
        CurrentSchema, RandomNumberGenerator.GetHexString(PrefixDigits, lowercase: true) + ":", workload.RecordCount,
        RecordSizes.Of(workload), workload.Properties.Where(p => DataSetRules.IsOfLayout(p.Key)).ToDictionary(),
        new DataSetLoad(), []);

    /// <summary>Parses a stored description. Returns null if it is damaged or has another schema.</summary>
    public static DataSet? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, DataSetJson.Default.DataSet) is { IsWellFormed: true } set
                ? set : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, DataSetJson.Default.DataSet);

    /// <summary>Returns the format of the loaded keys and, if a writer is given, of the keys that it inserts.</summary>
    public KeyFormat KeysOf(DataSetWriter? writer = null) =>
        new(Properties.GetValueOrDefault("insertorder") == "ordered", ZeroPadding, Prefix)
        {
            Inserts = writer?.InsertsFrom is { } first ? new OwnInserts(first, writer.Id) : null,
        };

    /// <summary>Returns what the check of a run that uses the first records may assume about other writers.</summary>
    public SharedRecords SharedBy(DataSetWriter run, long records) => new(
        records, run.Id, Writers.Where(other => other.Settled > 0).ToDictionary(w => w.Id, w => w.Settled),
        Writers.Where(other => other.SettledFrom is not null).ToDictionary(w => w.Id, w => w.SettledFrom!.Value),
        WriterOrder.Spans(Writers));

    /// <summary>Draws an unused ID. A counter would need compare-and-set, which not every store has.</summary>
    public DataSetWriter NewWriter()
    {
        while (true)
        {
            var id = (uint)RandomNumberGenerator.GetInt32(MinWriterId, (int)ValueIdentity.WholeNumbers);
            if (Writers.All(writer => writer.Id != id))
            {
                return new DataSetWriter(id);
            }
        }
    }

    /// <summary>Adds or updates a writer. A full list drops an old writer, preferably an idle one.</summary>
    public DataSet With(DataSetWriter writer)
    {
        var writers = Writers.Select(other => other.Id == writer.Id ? writer : other).ToList();
        if (!writers.Contains(writer))
        {
            writers.Add(writer);
        }

        writers.RemoveAll(other => other is { Settled: 0, SettledFrom: null, ActiveSince: null, InsertsFrom: null });
        if (writers.Count > MaxWriters)
        {
            var idle = writers.FindIndex(
                FirstWritersKept, other => other != writer && other is { ActiveSince: null, InsertsFrom: null });
            writers = WriterOrder.Without(writers, writers[Math.Max(idle, FirstWritersKept)]);
        }

        return this with { Writers = writers };
    }
}

/// <summary>A run, or an uninterrupted part of a load.</summary>
/// <param name="Id">The writer ID in its values.</param>
/// <param name="Settled">The sequence number up to which none of its writes can still take effect.</param>
/// <param name="ActiveSince">The start of a run, or null if it has ended. The time is from another machine's clock, so
/// only its presence counts.</param>
/// <param name="InsertsFrom">The number of its first inserted record, or null if none can be left in the store.</param>
/// <param name="SettledFrom">The sequence number after its last unknown write, if it ended with any.</param>
internal sealed record DataSetWriter(
    uint Id, long Settled = 0, [property: JsonPropertyName("active_until")] DateTime? ActiveSince = null,
    long? InsertsFrom = null, long? SettledFrom = null)
{
    /// <summary>
    /// The latest writers that had ended when this run began, each with its <see cref="Settled"/> at that time.
    /// </summary>
    public IReadOnlyDictionary<uint, long>? After { get; init; }

    [JsonIgnore]
    public bool HasEnded => ActiveSince is null;
}

/// <summary>The progress of a load. After an interruption, the latencies are those of the last command.</summary>
/// <param name="Records">The number of leading records whose writes were all acknowledged.</param>
internal sealed record DataSetLoad(
    long Records = 0, double Seconds = 0, int BatchRecords = 1, double? MeanUs = null, double? P50Us = null,
    double? P99Us = null);

internal sealed record RecordSizes(long MinBytes, long MaxBytes)
{
    public static RecordSizes Of(WorkloadSpec workload)
    {
        var fields = workload.LengthIsOfRecord ? 1 : workload.FieldCount;
        return new RecordSizes(Math.Max(workload.Length.Min * fields, RecordValue.HeaderBytes), workload.MaxValueBytes);
    }

    public override string ToString() =>
        (MinBytes == MaxBytes ? "" : Units.Count(MinBytes) + " to ") + Units.Count(MaxBytes, "byte");
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DataSet))]
internal sealed partial class DataSetJson : JsonSerializerContext;
