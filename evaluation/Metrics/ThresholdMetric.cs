using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The value of a metric in one run.</summary>
/// <param name="Value">The value in the metric's unit, infinity if unbounded, or null if missing.</param>
/// <param name="Why">The reason why the value is missing or infinite; otherwise null.</param>
public readonly record struct MetricValue(double? Value, string Words, string? Why = null)
{
    /// <summary>The reason why the value is only a lower bound, or null if it is exact.</summary>
    public string? AtLeast { get; init; }

    /// <summary>The bounds of the true value, if the run cannot tell it. Only a limit outside them is judged.</summary>
    public (double Least, double Most)? Range { get; init; }

    /// <summary>The value without the time in which the machine was disturbed. Null if that changes nothing.</summary>
    public double? Undisturbed { get; init; }

    /// <summary>Creates a missing value whose reason names the thing that the run lacked.</summary>
    public static MetricValue Without(string thing) => new(null, "", "there was no " + thing);
}

/// <summary>A metric that can be used in a threshold.</summary>
/// <param name="Means">The description for the manual. Metrics in the same family share it.</param>
public sealed record ThresholdMetric(
    string Name, string Means, ThresholdUnit Unit, Func<Summary, string, MetricValue> Of)
{
    /// <summary>Aliases for the metric's name.</summary>
    public IReadOnlyList<string> Also { get; init; } = [];

    public IEnumerable<string> Names => Also.Prepend(Name);

    /// <inheritdoc cref="GateThreshold.IsOfIncidents"/>
    public bool IsOfIncidents { get; init; }

    /// <summary>True if the metric is available per phase as well as for the whole measurement.</summary>
    public bool HasPhases { get; init; } = true;

    public MetricSource Source { get; init; }

    /// <summary>
    /// The kind of operation that the metric needs, as a singular noun such as "read". Null if the metric applies to
    /// every workload.
    /// </summary>
    public string? Thing { get; init; }

    /// <summary>Tests whether the metric covers the operation with the given name.</summary>
    public Func<string, bool> IsAbout { get; init; } = _ => true;
}
