using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>Resolves the metric names in <c>--fail-on</c> and <c>--allow</c>.</summary>
public static class MetricOptions
{
    /// <summary>The name in <c>--allow</c> for latency and goodput while a node is down.</summary>
    public const string Degraded = "degraded";

    /// <summary>The name in <c>--allow</c> for the metrics of rounds with many connections.</summary>
    public const string Connections = "connections";

    /// <summary>The name in <c>--allow</c> for the CPU time of each build's own client.</summary>
    public const string ClientCpu = "client-cpu";

    /// <summary>The names of the primary metrics.</summary>
    public static IReadOnlyList<string> Deciding => Metrics.Deciding;

    /// <summary>The names whose margin <c>--allow</c> can change or switch off.</summary>
    public static IReadOnlyList<string> OfGate { get; } =
        [.. Deciding, ClientCpu, Degraded, Connections, .. GateChecks.Names];

    /// <summary>Replaces an alias with the metric's main name. Other names are only normalized.</summary>
    public static string MainName(string text)
    {
        string name = FailRule.NameOf(text);
        return OfGate.Contains(name) ? name : Metrics.Find(name)?.Name ?? name;
    }

    /// <summary>Joins main names for a reader, using the plainer spelling where a name has one.</summary>
    public static string ListOf(IEnumerable<string> names) =>
        string.Join(", ", names.Select(name => name == GateChecks.Recovery ? GateChecks.SoakCatchUp : name));

    /// <summary>Returns true for a yes-or-no check, which can be switched off but has no margin.</summary>
    public static bool IsEvent(string name) => Metrics.Find(name)?.Check is { IsEvent: true };

    /// <summary>Returns the direction of a rule's metric, or null if rules accept no such metric.</summary>
    public static Direction? DirectionOf(FailRule rule)
    {
        Metric? metric = Metrics.Find(rule.Metric);
        return metric?.Check is null || GateChecks.OfRules.Contains(metric.Name) ? metric?.Direction : null;
    }
}
