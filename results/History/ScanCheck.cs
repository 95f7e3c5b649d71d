namespace Testbed.Results;

/// <summary>The result of checking the scans of a history.</summary>
public sealed record ScanCheck(ScanMetrics Counts)
{
    public IReadOnlyList<Counterexample> Counterexamples { get; init; } = [];

    /// <summary>The reason why the scans were not checked completely, or null if they were.</summary>
    public string? Missing { get; init; }

    /// <inheritdoc cref="HistoryCheck.ContestedKeys"/>
    public long ContestedKeys { get; init; }

    public long CorruptScans { get; init; }

    public bool IsViolated => Counts.InvalidKeys + Counts.Malformed > 0;
}
