using Testbed.Operations;
using Testbed.Workloads.Properties;

namespace Testbed.Workloads;

/// <summary>How record numbers are chosen.</summary>
public enum RequestDistribution : byte
{
    /// <summary>All records are equally likely.</summary>
    Uniform = 0,

    /// <summary>YCSB's scrambled zipfian.</summary>
    Zipfian = 1,

    /// <summary>Favours recent records, with a zipfian distance from the newest.</summary>
    Latest = 2,

    /// <summary>A fixed fraction of the requests goes to a set of hot records.</summary>
    Hotspot = 3,

    /// <summary>Favours recent records, with an exponentially distributed distance from the newest.</summary>
    Exponential = 4,

    /// <summary>Cycles through the records in order.</summary>
    Sequential = 5,

    /// <summary>An exact Zipf distribution with exponent 0.99. Not available in YCSB.</summary>
    ZipfExact = 6,
}

/// <summary>The distribution of a length between its minimum and maximum.</summary>
public enum LengthDistribution : byte
{
    /// <summary>Always the maximum length.</summary>
    Constant = 0,

    /// <summary>All lengths are equally likely.</summary>
    Uniform = 1,

    /// <summary>YCSB's zipfian distribution, which favours short lengths.</summary>
    Zipfian = 2,

    Histogram = 3,
}

/// <summary>A length distribution and its parameters. The weights and block size apply only to histograms.</summary>
public sealed record LengthSpec(
    LengthDistribution Distribution, long Min, long Max, long BlockSize = 0,
    IReadOnlyList<long>? Weights = null);

/// <summary>A validated workload with all defaults resolved. Created by <see cref="Parse"/>.</summary>
public sealed record WorkloadSpec
{
    public const long MaxRecordBytes = 16 * 1024 * 1024;

    /// <summary>The name of the workload file or built-in workload.</summary>
    public required string Name { get; init; }

    /// <summary>The class named by the <c>workload</c> property, or null for YCSB's CoreWorkload.</summary>
    public string? Class { get; init; }

    /// <summary>The resolved values of all supported properties, sorted ordinally by name, for the manifest.</summary>
    public required IReadOnlyList<KeyValuePair<string, string>> Properties { get; init; }

    /// <summary>The properties that differ from their default and have an effect on this workload.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> EffectiveProperties { get; init; } = [];

    /// <summary>The number of records after loading. Inserts during the run are numbered from this value.</summary>
    public required long RecordCount { get; init; }

    /// <summary>
    /// The number of operations after which the run ends, or 0 for no limit. Also determines <c>ExpectedInserts</c>.
    /// </summary>
    public required long OperationCount { get; init; }

    /// <summary>The number of the first record that the load phase inserts.</summary>
    public required long InsertStart { get; init; }

    /// <summary>The number of records inserted in the load phase.</summary>
    public required long InsertCount { get; init; }

    /// <summary>True if keys contain the record number, false if they contain its hash.</summary>
    public required bool OrderedKeys { get; init; }

    /// <summary>The minimum number of digits in a key.</summary>
    public required int ZeroPadding { get; init; }

    /// <summary>The prefix of every key. Empty unless the run shares its cluster with other data.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>The run's writer ID in a data set, or null if the run loads its own records.</summary>
    public uint? DataSetWriter { get; init; }

    public required int FieldCount { get; init; }

    /// <summary>
    /// The length distribution of each field, or of the whole record if <see cref="LengthIsOfRecord"/> is true.
    /// </summary>
    public required LengthSpec Length { get; init; }

    /// <summary>True when <c>valuesize</c> gives the length of the whole record.</summary>
    public required bool LengthIsOfRecord { get; init; }

    /// <summary>
    /// True if an update overwrites the whole record. If false, an update reads the record, replaces one field and
    /// writes the record back.
    /// </summary>
    public required bool WriteAllFields { get; init; }

    /// <summary>The relative frequency of each operation type, indexed by <c>OperationType</c>.</summary>
    public required IReadOnlyList<double> Weights { get; init; }

    public double ScanProportion => Weights[(int)OperationType.Scan];

    /// <summary>The maximum number of steps per transaction, or 0 if the workload has no transactions.</summary>
    public int MaxTransactionSteps { get; init; }

    public bool HasTransactions => MaxTransactionSteps > 0;

    /// <summary>True if a read miss is followed by a write of the key, as in the cache-aside pattern.</summary>
    public bool FillsMisses { get; init; }

    /// <summary>The number of appends after which a list is replaced by a new one.</summary>
    public int MaxAppendsPerList { get; init; }

    public required RequestDistribution RequestDistribution { get; init; }

    /// <summary>The exponent of <see cref="RequestDistribution.ZipfExact"/>; 0 is uniform.</summary>
    public required double ZipfExponent { get; init; }

    /// <summary>The fraction of records that are hot.</summary>
    public required double HotspotDataFraction { get; init; }

    /// <summary>The fraction of operations that go to the hot records.</summary>
    public required double HotspotOperationFraction { get; init; }

    /// <summary>
    /// The percentage of requests that the exponential distribution sends to recent records.
    /// <see cref="ExponentialFraction"/> defines which records are recent.
    /// </summary>
    public required double ExponentialPercentile { get; init; }

    /// <summary>
    /// The fraction of records, counted from the newest, that receives <see cref="ExponentialPercentile"/> percent of
    /// the requests.
    /// </summary>
    public required double ExponentialFraction { get; init; }

    public required LengthSpec ScanLength { get; init; }

    /// <summary>The time limit of the run in seconds, or 0 if there is none.</summary>
    public required long MaxExecutionSeconds { get; init; }

    /// <summary>
    /// The number of retries for a failed insert in the load phase. If null, the caller's default applies.
    /// </summary>
    public required int? InsertRetryLimit { get; init; }

    /// <summary>The delay before retrying an insert. If null, the caller's default applies.</summary>
    public required double? InsertRetrySeconds { get; init; }

    /// <summary>The size in bytes of the largest record that this workload writes.</summary>
    public int MaxValueBytes =>
        (int)Math.Max(RecordValue.HeaderBytes, LengthIsOfRecord ? Length.Max : Length.Max * FieldCount);

    /// <summary>
    /// The number of inserts for which YCSB's zipfian distribution reserves record numbers: operations x insert
    /// proportion x 2. The reserve keeps the set of popular records stable while records are added.
    /// </summary>
    public long ExpectedInserts => (long)(OperationCount * Weights[(int)OperationType.Insert] * 2.0);

    public KeyFormat CreateKeyFormat() => new(OrderedKeys, ZeroPadding, KeyPrefix)
    {
        Inserts = DataSetWriter is { } writer ? new OwnInserts(RecordCount, writer) : null,
    };

    /// <summary>
    /// Parses a workload file and applies <c>name=value</c> overrides. If a property is set more than once, the last
    /// value is used. <paramref name="readText"/> returns the contents of a file that the workload references
    /// (<c>fieldlengthhistogram</c>), or null if the file cannot be read.
    /// </summary>
    public static WorkloadParseResult Parse(
        WorkloadFile file, IReadOnlyList<string> overrides, Func<string, string?>? readText = null,
        IReadOnlyList<WorkloadClass>? classes = null)
    {
        ArgumentNullException.ThrowIfNull(file);
        ArgumentNullException.ThrowIfNull(overrides);
        return new SpecReader(file, overrides, readText, classes ?? []).Read();
    }
}
