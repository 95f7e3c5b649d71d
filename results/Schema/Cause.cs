using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// The reasons why a run may not get an unqualified VALID. These names are stored in files, so never rename one.
/// </summary>
[JsonConverter(typeof(CauseConverter))]
public enum CauseKind
{
    /// <summary>A read returned a value that fails its checksum.</summary>
    CorruptRead,
    PromiseBroken,
    Interrupted,

    /// <summary>A node crashed under a fault that had not damaged its files.</summary>
    Crashed,

    /// <summary>A node failed to restart after a fault that should have left its files usable.</summary>
    RefusedToStart,

    /// <summary>Another program took the port of a node.</summary>
    PortTaken,

    /// <summary>The nodes did not start, or did not respond to the first read.</summary>
    ClusterDidNotStart,
    RecordsNotLoaded,

    /// <summary>
    /// None of the first records loaded could be read back correctly, which suggests an error in the store description.
    /// </summary>
    RecordsNotReadBack,

    /// <summary>A node exited unexpectedly before any fault was injected.</summary>
    NodeEnded,

    /// <summary>The kernel's OOM killer killed a node, and no fault was meant to cause that.</summary>
    OutOfMemory,

    /// <summary>Something outside the run killed a node.</summary>
    NodeKilled,

    /// <summary>A node exited after an error that the harness may have caused.</summary>
    HarnessInterfered,

    /// <summary>
    /// The client cannot continue: its process exited or violated the protocol, or its login was refused.
    /// </summary>
    ClientFailed,
    GeneratorFailed,

    /// <summary>A planned fault could not be applied, or was never reached.</summary>
    FaultHadNoEffect,

    /// <summary>A fault was applied, but was bypassed, did not last, or was not undone.</summary>
    FaultNotAsPlanned,
    UpgradeUnfinished,

    /// <summary>Another command removed the data set while the run was using it.</summary>
    DataSetRemoved,

    /// <summary><c>--fail-fast</c> saw a violation that the check of the whole history does not find.</summary>
    CheckersDisagree,
    FilesIncomplete,

    /// <summary>The schedule lag was above <c>--max-lag</c>.</summary>
    LoadLate,

    /// <summary>So many operations were outstanding that part of the load was not sent.</summary>
    LoadShed,

    /// <summary>Too many operations found no free connection in the client's own pool.</summary>
    ClientLimited,

    /// <summary>
    /// The run is VOID for an unknown reason, because the release that produced it did not record causes.
    /// </summary>
    NotRecorded,

    /// <summary>The final read of some keys got no response, although all faults were healed.</summary>
    KeysUnanswered,

    /// <summary>An operation type never succeeded during the measurement phase.</summary>
    NeverSucceeded,

    /// <summary>The checker could not determine whether the history is valid.</summary>
    CheckUndecided,

    /// <summary>One of the store's declared guarantees could not be checked.</summary>
    PromiseNotJudged,

    /// <summary>The history has anomalies, but none violates the store's declared guarantees.</summary>
    AllowedAnomaly,
    ThresholdMissed,

    /// <summary>A node crashed or refused to start after its files were damaged, which is allowed.</summary>
    AllowedStop,

    /// <summary>The cluster declared its data lost, and <c>--allow-outage</c> was given.</summary>
    AllowedDataLoss,

    /// <summary>An operation type never succeeded, and <c>--allow-outage</c> was given.</summary>
    AllowedOutage,

    /// <summary>
    /// The history is valid, but one of the store's other guarantees, or its recovery from a fault, could not be
    /// checked.
    /// </summary>
    PartlyJudged,

    /// <summary>The load stopped early because the machine ran low on memory or disk space.</summary>
    EndedEarly,

    /// <summary>The run was stopped because an attached store was full, or nearly so.</summary>
    StoreFull,

    /// <summary>Fewer failovers took place than <c>--failovers</c> asked for.</summary>
    NoFailover,

    /// <summary>The application of <c>--app</c> failed before any fault, or refused the login or the rate.</summary>
    AppNotTested,

    /// <summary>The application stayed down, wholly or in part, although the database was back.</summary>
    AppNotRecovered,

    /// <summary>Writes that the application had acknowledged are gone.</summary>
    AppLostWrites,

    /// <summary>One of the user's containers or Pods was still down when the run ended.</summary>
    NodeLeftDown,

    /// <summary>A threshold, a failover or the application of <c>--app</c> could not be judged.</summary>
    NotShown,

    /// <summary>A user's store had several primaries, or none, when the run ended.</summary>
    NoSinglePrimary,

    /// <summary>A test of failovers lost acknowledged writes, and no threshold allows that.</summary>
    WritesLost,
}

/// <summary>One cause of a run's verdict. Programs may rely on every field except <paramref name="Detail"/>.</summary>
/// <param name="Detail">A human-readable explanation, phrased as a clause.</param>
public sealed record Cause(CauseKind Kind, string Detail)
{
    /// <summary>The guarantee that was violated or could not be checked.</summary>
    [JsonConverter(typeof(PromiseJson))]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Promise? Promise { get; init; }

    /// <summary>The node that exited or did not start, such as <c>n0</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Node { get; init; }

    /// <summary>The operation that never succeeded, or null if no operation was offered.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Operation { get; init; }

    /// <summary>The id of the fault that had no effect or was not healed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Fault { get; init; }

    /// <summary>The expression of the threshold that was not met, as the user wrote it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Threshold { get; init; }

    /// <summary>The part of the detail that says why an anomaly breaks no promise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Excuse { get; init; }

    /// <summary>What the user should do about it, as an imperative clause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Remedy { get; init; }

    public Blame Blame => BlameTable.Of(Kind);
}

internal sealed class CauseConverter()
    : JsonStringEnumConverter<CauseKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
