namespace Testbed.Harness.Load.Generators;

/// <summary>One round-trip sample of a remote clock.</summary>
/// <param name="AskedNanos">The local time at which the probe was sent.</param>
/// <param name="Theirs">The remote clock's reading at some point during the round trip.</param>
internal readonly record struct ClockAnswer(long AskedNanos, long AnsweredNanos, long Theirs)
{
    /// <summary>The lower bound on how far the remote clock is ahead.</summary>
    public long Min => Theirs - AnsweredNanos;

    /// <summary>The upper bound on how far the remote clock is ahead.</summary>
    public long Max => Theirs - AskedNanos;
}

/// <summary>
/// Estimates the offset of a remote clock. Each sample bounds the offset to an interval as wide as its round-trip time.
/// That interval is intersected with the previous bounds, widened by the maximum drift since. A slow sample, as on a
/// busy machine, therefore does not worsen the estimate.
/// </summary>
internal sealed class ClockOffsetEstimator
{
    /// <summary>
    /// Operating systems slew a clock by at most 500 ppm, so two clocks can diverge at twice that rate.
    /// </summary>
    private const long MaxDriftPpm = 1_000;
    private const long Million = 1_000_000;

    private long _min = long.MinValue / 4;
    private long _max = long.MaxValue / 4;
    private long _knownNanos;

    /// <summary>The offset chosen by the last call to <c>Agree</c>.</summary>
    public long AheadNanos { get; private set; }

    /// <summary>The current upper bound on the error of the chosen offset.</summary>
    public long ErrorNanos => Math.Max(_max - AheadNanos, AheadNanos - _min);

    /// <summary>Updates the bounds with samples, which must be in chronological order.</summary>
    public void Learn(IEnumerable<ClockAnswer> answers)
    {
        foreach (var answer in answers)
        {
            var drift = (answer.AnsweredNanos - _knownNanos) * MaxDriftPpm / Million;
            var min = Math.Max(_min - drift, answer.Min);
            var max = Math.Min(_max + drift, answer.Max);

            // If the intervals are disjoint, a clock was stepped. Discard the old bounds.
            (_min, _max) = min <= max ? (min, max) : (answer.Min, answer.Max);
            _knownNanos = answer.AskedNanos;
        }
    }

    /// <summary>Sets the offset to the midpoint of the current bounds.</summary>
    public void Agree() => AheadNanos = _min + ((_max - _min) / 2);
}
