using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>How the user's application came back. These names are stored in files, so never rename one.</summary>
[JsonConverter(typeof(AppEnumConverter<AppOutcome>))]
public enum AppOutcome
{
    WithDatabase,
    Later,

    /// <summary>Some requests kept failing, as when some pooled connections stay bad.</summary>
    InPart,
    NotBack,
    Unknown,
}

/// <summary>The state of the application at one moment. These names are stored in files too.</summary>
[JsonConverter(typeof(AppEnumConverter<AppHealth>))]
public enum AppHealth
{
    /// <summary>It has served as before for several seconds.</summary>
    Steady,

    /// <summary>Its latest request succeeded, but recent ones failed or were slow.</summary>
    Serving,

    /// <summary>It has not been failing for long enough to be judged, or the database is down too.</summary>
    Unclear,
    Partial,
    Down,

    /// <summary>It rejects the requests because of their login or their rate, which hides its real state.</summary>
    Refusing,

    /// <summary>It began to fail before the first fault.</summary>
    FailedBeforeFault,
}

/// <summary>The results of <c>--app</c>.</summary>
/// <param name="Request">The method and the URL, without its login and query.</param>
/// <param name="Health">The state at <paramref name="EndNs"/>, when the requests ended.</param>
public sealed record AppMetrics(string Request, AppHealth Health, long EndNs, IReadOnlyList<AppRecovery> Recoveries)
{
    /// <summary>True if the method of the request is one that does not write.</summary>
    public bool OnlyReads { get; init; }

    /// <summary>True if nothing but the status distinguished a success from an error.</summary>
    public bool KnowsOnlyStatus { get; init; }

    /// <summary>The rate of the requests, which limits the precision of an outage. Null before 0.11.0.</summary>
    public int? RequestsPerSecond { get; init; }

    public long Sent { get; init; }

    public long Succeeded { get; init; }

    public long RateLimited { get; init; }

    /// <summary>The latest failure as a predicate, such as <c>answers 500: "read only"</c>. Null if none.</summary>
    public string? LastFailure { get; init; }

    /// <summary>The share of the latest requests that failed.</summary>
    public double FailingShare { get; init; }

    /// <summary>Null if the writes were not read back.</summary>
    public AppLosses? Losses { get; init; }

    public long WorstDownNs => Recoveries.Select(each => each.DownNs).DefaultIfEmpty().Max();

    /// <summary>True if the application stayed down, wholly or in part.</summary>
    [JsonIgnore]
    public bool IsStuck => Health is AppHealth.Partial or AppHealth.Down;

    /// <summary>
    /// False if more writes may be lost: some were not read, their records may be others', or they were read through a
    /// pool that is stuck on the old primary.
    /// </summary>
    [JsonIgnore]
    public bool IsLossExact => !IsStuck && Losses is { Unread: 0, IsUnproven: false };

    public AppRecovery? RecoveryFrom(int faultId) =>
        Recoveries.FirstOrDefault(each => each.FaultIds.Contains(faultId));
}

/// <summary>The effect on the application of a fault, of overlapping faults, or of an outage from outside.</summary>
/// <param name="DownNs">The sum of its outages. It is a lower bound unless the application came back.</param>
/// <param name="Failed">The number of requests that failed in these outages.</param>
public sealed record AppRecovery(
    long StartNs, IReadOnlyList<int> FaultIds, AppOutcome Outcome, long DownNs, long DatabaseDownNs, long Failed,
    IReadOnlyList<AppOutage> Outages)
{
    [JsonIgnore]
    public bool IsBack => Outcome is AppOutcome.WithDatabase or AppOutcome.Later;
}

/// <param name="IsPartial">True if other requests succeeded meanwhile.</param>
public sealed record AppOutage(long StartNs, long EndNs, bool IsPartial)
{
    /// <summary>True if the harness or its relay paused at one end. Only the judge knows it.</summary>
    internal bool IsPartlyHidden { get; init; }
}

/// <summary>The result of reading back every write that the application acknowledged.</summary>
/// <param name="Status">The HTTP status with which it usually acknowledged them.</param>
/// <param name="Unread">The writes whose reads failed, and which may be lost too.</param>
/// <param name="LostIds">The first few of the lost ids, if the harness chose them.</param>
public sealed record AppLosses(long Acknowledged, int Status, long Lost, long Unread, IReadOnlyList<string> LostIds)
{
    /// <summary>True if a record that was found may be another client's, so that the count is a lower bound.</summary>
    public bool IsUnproven { get; init; }

    /// <summary>The lost writes that were missing as soon as they had been acknowledged.</summary>
    public long NeverStored { get; init; }

    /// <summary>The periods in which the lost writes were sent. Null before 0.11.0.</summary>
    public IReadOnlyList<AppLossPeriod>? Periods { get; init; }
}

public sealed record AppLossPeriod(long StartNs, long EndNs);

internal sealed class AppEnumConverter<T>()
    : JsonStringEnumConverter<T>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false)
    where T : struct, Enum;
