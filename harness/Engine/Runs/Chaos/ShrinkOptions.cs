namespace Testbed.Harness.Runs.Chaos;

/// <summary>What <c>harness shrink</c> was asked for.</summary>
internal sealed record ShrinkOptions
{
    /// <summary>Id of the run that showed something.</summary>
    public required string RunId { get; init; }

    /// <summary>The same run as it is made again, with all its faults.</summary>
    public required RunOptions Run { get; init; }

    /// <summary>What it showed.</summary>
    public required Symptom Symptom { get; init; }

    /// <summary>Most runs of each plan.</summary>
    public int Tries { get; init; } = 3;

    /// <summary>Time after which no other run begins.</summary>
    public long BudgetNanos { get; init; } = 3_600_000_000_000;
}
