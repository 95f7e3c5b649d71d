namespace Testbed.Results;

/// <summary>The facts besides windows and faults that decide a run's recoveries.</summary>
public sealed record RunConditions
{
    /// <summary>The burst after a pause drains in this multiple of the pause, at three quarters of capacity.</summary>
    private const int DrainFactor = 3;

    private const long LongestDrainNanos = 10_000_000_000;

    /// <summary>The measurement. If null, it is taken from the windows.</summary>
    public Period? Measured { get; init; }

    /// <summary>The figures of the load's stages, or null if it has none.</summary>
    public IReadOnlyList<StageRow>? Stages { get; init; }

    /// <summary>Null if no node is distant, in which case the latencies themselves are judged.</summary>
    public WindowWaits? Waits { get; init; }

    /// <summary>The periods in which the machine may have slowed operations down, disjoint and in order.</summary>
    internal List<Period> Disturbed { get; init; } = [];

    /// <summary>The part of <see cref="Disturbed"/> that is due to the harness's own pauses.</summary>
    internal List<Period> Paused { get; init; } = [];

    /// <summary>Returns the periods that other programs or the harness's own pauses may have affected.</summary>
    internal static List<Period> DisturbedBy(DisturbanceMetrics? disturbance, List<Period> pauses)
    {
        const long Margin = DisturbanceRule.MarginNanos;
        var busy = (disturbance?.Spans ?? []).Select(span => new Period(span.FromNs - Margin, span.UntilNs + Margin));
        var paused = pauses.Select(
            pause => pause with { Until = pause.Until + Math.Min(DrainFactor * pause.Length, LongestDrainNanos) });
        return Period.Union(busy.Concat(paused));
    }
}
