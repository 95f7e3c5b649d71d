namespace Testbed.Results;

/// <summary>
/// The number of records that a run loaded, and how long their inserts took. The phase "load" is longer, because it
/// includes connecting and preconditioning.
/// </summary>
public sealed record LoadMetrics(long Records, long DurationNs)
{
    public double PerSecond => DurationNs > 0 ? Math.Round(Records / (DurationNs / 1e9), 3) : 0;
}
