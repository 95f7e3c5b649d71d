namespace Testbed.Results;

/// <summary>The recorder's aggregated results, from which the summary is built.</summary>
public sealed record RunMetrics
{
    public const long NotablePauseNanos = 1_000_000_000;

    /// <summary>The phases of the run, in chronological order.</summary>
    public required IReadOnlyList<PhaseSpan> Phases { get; init; }

    /// <summary>The total duration of the measured phases.</summary>
    public required long MeasuredNs { get; init; }

    /// <summary>Metrics per phase and operation, followed by those for <see cref="PhaseNames.Measured"/>.</summary>
    public required IReadOnlyList<OperationSummary> Operations { get; init; }

    /// <summary>The downtime in each measured phase and in total.</summary>
    public IReadOnlyList<DowntimeMetrics> Downtime { get; init; } = [];

    public IReadOnlyList<Outage> Outages { get; init; } = [];

    /// <summary>The figures of each stage, or null if the load has none.</summary>
    public IReadOnlyList<StageRow>? Stages { get; init; }

    /// <summary>The longest time of the measurement in which the harness did not run.</summary>
    public long LongestPauseNs { get; init; }

    /// <summary>The periods in which the link proxy did not run, although the harness did.</summary>
    public IReadOnlyList<Period> ProxyPauses { get; init; } = [];

    /// <summary>The time at which the last measured operation ended, or 0 if there was none.</summary>
    public long LastMeasuredEndNs { get; init; }

    /// <inheritdoc cref="DowntimeMeter.Pauses"/>
    public List<Period> Pauses { get; init; } = [];

    /// <summary>The pauses that are too long to be noise.</summary>
    internal List<Period> LongPauses => Pauses.FindAll(pause => pause.Length >= NotablePauseNanos);

    /// <summary>The notable ones of <see cref="ProxyPauses"/>.</summary>
    public IReadOnlyList<BlindPeriod> Blind =>
    [
        .. ProxyPauses.Where(pause => pause.Length >= NotablePauseNanos)
            .Select(pause => new BlindPeriod(pause.From, pause.Until)),
    ];

    /// <inheritdoc cref="RunConditions.Waits"/>
    internal WindowWaits? Waits { get; init; }

    /// <summary>
    /// The timings of individual operations, valid until the recorder is disposed. Null if they were not kept.
    /// </summary>
    public OperationTimes? Times { get; init; }

    /// <summary>Schedule lag p99 over the measured phases; null when nothing was sent.</summary>
    public required long? ScheduleLagP99Ns { get; init; }

    /// <summary>The waits in the client's own queue during the measured phases, or null if there were none.</summary>
    public PoolWaitMetrics? PoolWait { get; init; }

    /// <summary>The number of operations sent in the measured phases.</summary>
    public required long Attempted { get; init; }

    /// <summary>The number of operations scheduled in the measured phases, including those that were shed.</summary>
    public required long Offered { get; init; }

    /// <summary>The number of reads, in any phase, that returned a corrupt value.</summary>
    public required long Corrupt { get; init; }

    /// <summary>The count of each failure reason across all phases, most frequent first.</summary>
    public required IReadOnlyList<KeyValuePair<string, long>> Reasons { get; init; }

    /// <summary>The number of durations that were clamped because they were negative or longer than one hour.</summary>
    public required long Clamped { get; init; }

    /// <summary>
    /// The reason why the recorder's files are incomplete, such as a full disk. Null if they are complete.
    /// </summary>
    public required string? Problem { get; init; }

    public RunConditions Conditions(long? measuredFromNanos, DisturbanceMetrics? disturbance) => new()
    {
        Measured = measuredFromNanos is { } from ? new Period(from, from + MeasuredNs) : null,
        Stages = Stages,
        Waits = Waits,
        Disturbed = RunConditions.DisturbedBy(disturbance, Pauses),
        Paused = RunConditions.DisturbedBy(disturbance: null, Pauses),
    };
}
