namespace Testbed.Workloads.Distributions;

/// <summary>A probability distribution over integers.</summary>
internal abstract class Distribution
{
    public abstract long Next(SeededRandom random);
}

internal sealed class ConstantDistribution(long value) : Distribution
{
    public override long Next(SeededRandom random) => value;
}

/// <summary>A uniform distribution from min to max, inclusive.</summary>
internal sealed class UniformDistribution(long min, long max) : Distribution
{
    public override long Next(SeededRandom random) => min + random.Below(max - min + 1);
}

/// <summary>Cycles through the integers from min to max.</summary>
internal sealed class SequentialDistribution(long min, long max) : Distribution
{
    private long _drawn;

    public override long Next(SeededRandom random) => min + (_drawn++ % (max - min + 1));
}
