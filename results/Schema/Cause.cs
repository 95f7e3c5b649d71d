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

    /// <summary>A node did not start after a fault that its files must survive.</summary>
    RefusedToStart,

    /// <summary>Another program took the port of a node.</summary>
    PortTaken,

    /// <summary>The nodes did not start, or did not respond to the first read.</summary>
    ClusterDidNotStart,
    RecordsNotLoaded,

    /// <summary>
    /// None of the first records was read back as written, which suggests an error in the store's description.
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

    /// <summary><c>--fail-fast</c> saw a violation that the check of the whole history does not find.</summary>
    CheckersDisagree,
    FilesIncomplete,

    /// <summary>The schedule lag was above <c>--max-lag</c>.</summary>
    LoadLate,

    /// <summary>So many operations were outstanding that part of the load was not sent.</summary>
    LoadShed,

    /// <summary>The run is VOID, and was made by a release that did not record causes.</summary>
    NotRecorded,

    /// <summary>The final read of some keys got no response, although all faults were healed.</summary>
    KeysUnanswered,

    /// <summary>A kind of operation never succeeded in the measured time.</summary>
    NeverSucceeded,

    /// <summary>The checker could not decide the history.</summary>
    CheckUndecided,

    /// <summary>The store makes a promise that could not be checked.</summary>
    PromiseNotJudged,

    /// <summary>The history has anomalies, but none of them breaks a promise.</summary>
    AllowedAnomaly,
    ThresholdMissed,

    /// <summary>A node crashed or refused to start after its files were damaged, which is allowed.</summary>
    AllowedStop,

    /// <summary>The cluster declared its data lost, and <c>--allow-outage</c> was given.</summary>
    AllowedDataLoss,

    /// <summary>A kind of operation never succeeded, and <c>--allow-outage</c> was given.</summary>
    AllowedOutage,

    /// <summary>
    /// The history is valid, but another promise, or the recovery from a fault, could not be checked.
    /// </summary>
    PartlyJudged,

    /// <summary>The load stopped early because the machine ran low on memory or disk space.</summary>
    EndedEarly,
}

/// <summary>One cause of a run's verdict. Programs may rely on every field except <paramref name="Detail"/>.</summary>
/// <param name="Detail">A human-readable explanation, phrased as a clause.</param>
public sealed record Cause(CauseKind Kind, string Detail)
{
    /// <summary>The promise that was broken or not judged.</summary>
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

    /// <summary>The threshold that was missed, as it was written.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Threshold { get; init; }

    public Blame Blame => BlameTable.Of(Kind);
}

internal sealed class CauseConverter()
    : JsonStringEnumConverter<CauseKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
