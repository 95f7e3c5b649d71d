using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Checker;

namespace Testbed.Results;

/// <summary>What keeps a run from a plain VALID. Files hold these names, so none is ever renamed.</summary>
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

    /// <summary>The nodes did not come up, or answered no first read.</summary>
    ClusterDidNotStart,
    RecordsNotLoaded,

    /// <summary>None of the first records read back as it was written, which points to the description.</summary>
    RecordsNotReadBack,

    /// <summary>A node ended by itself before any fault.</summary>
    NodeEnded,

    /// <summary>The kernel killed a node for the memory that it used, though no fault asked for that.</summary>
    OutOfMemory,

    /// <summary>Something outside the run killed a node.</summary>
    NodeKilled,

    /// <summary>A node ended after an error that the harness may have caused.</summary>
    HarnessInterfered,

    /// <summary>The client cannot go on: its program ended or broke the protocol, or its login was refused.</summary>
    ClientFailed,
    GeneratorFailed,

    /// <summary>A planned fault was not applied, or its turn never came.</summary>
    FaultHadNoEffect,

    /// <summary>A fault was applied, but was bypassed, did not last, or was not undone.</summary>
    FaultNotAsPlanned,
    UpgradeUnfinished,

    /// <summary><c>--fail-fast</c> saw a violation that the check of the whole history does not find.</summary>
    CheckersDisagree,
    FilesIncomplete,

    /// <summary>The schedule lag was above <c>--max-lag</c>.</summary>
    LoadLate,

    /// <summary>So many operations waited for answers that part of the load was not sent.</summary>
    LoadShed,

    /// <summary>A VOID run of a release that did not record causes.</summary>
    NotRecorded,

    /// <summary>Keys gave no answer to the final read, after all faults were healed.</summary>
    KeysUnanswered,

    /// <summary>A kind of operation never succeeded in the measured time.</summary>
    NeverSucceeded,

    /// <summary>The checker could not decide the history.</summary>
    CheckUndecided,

    /// <summary>A promise was made, and could not be judged.</summary>
    PromiseNotJudged,

    /// <summary>There are wrong answers that break no promise.</summary>
    AllowedAnomaly,
    ThresholdMissed,

    /// <summary>A node crashed or refused to start after its files were damaged, as it may.</summary>
    AllowedStop,

    /// <summary>The cluster declared its data lost, and <c>--allow-outage</c> was given.</summary>
    AllowedDataLoss,

    /// <summary>A kind of operation never succeeded, and <c>--allow-outage</c> was given.</summary>
    AllowedOutage,

    /// <summary>The history is valid, but the run could not judge another promise, or the end of a fault.</summary>
    PartlyJudged,

    /// <summary>The load ended before its time, because the machine ran short of memory or disk space.</summary>
    EndedEarly,
}

/// <summary>One cause of a run's verdict. Programs decide by all fields but <paramref name="Detail"/>.</summary>
/// <param name="Detail">A clause for people.</param>
public sealed record Cause(CauseKind Kind, string Detail)
{
    /// <summary>The promise that was broken or not judged.</summary>
    [JsonConverter(typeof(PromiseJson))]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Promise? Promise { get; init; }

    /// <summary>The node that ended or did not start, such as <c>n0</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Node { get; init; }

    /// <summary>The operation that never succeeded; null where none was offered.</summary>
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
