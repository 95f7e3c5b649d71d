using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Load.Generators;

/// <summary>A generator's clock: the machine's monotonic clock, offset so that 0 is the start of the run.</summary>
internal sealed class GeneratorClock(TimeProvider time) : RunClock(time)
{
    private const long NanosPerSecond = 1_000_000_000;

    /// <summary>An artificial clock skew, for tests only.</summary>
    public long AheadNanos { get; set; }

    /// <summary>The raw clock reading, in nanoseconds since the machine booted.</summary>
    public long Nanos
    {
        get
        {
            // Use integers: a double cannot represent months of uptime in nanoseconds exactly.
            var (seconds, ticks) = Math.DivRem(Time.GetTimestamp(), Time.TimestampFrequency);
            return (seconds * NanosPerSecond) + (ticks * NanosPerSecond / Time.TimestampFrequency) + AheadNanos;
        }
    }

    /// <summary>The raw clock reading at time 0 of the run.</summary>
    public long OriginNanos { get; set; }

    public override long NowNanos => Nanos - OriginNanos;
}
