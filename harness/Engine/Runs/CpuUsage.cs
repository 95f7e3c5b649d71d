using System.Globalization;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>How many CPUs were busy with what, over the measured time, and who was the limit. Pure.</summary>
/// <param name="All">CPUs that the run may use; under a quota it may be a fraction.</param>
/// <param name="Nodes">Null: not all of them tell.</param>
/// <param name="Generator">The harness with its generators and client programs.</param>
internal sealed record CpuUsage(double All, double? Nodes, double Generator)
{
    /// <summary>Of one CPU. A generator sends from one thread at a time, and so do many stores answer.</summary>
    private const double Saturated = 0.9;

    /// <summary>A load that is so late at p99 was held up, whatever <c>--max-lag</c> lets pass.</summary>
    private const long LateNanos = 50_000_000;

    public double Seconds { get; init; }

    public double BusiestNode { get; init; }

    /// <summary>Null: there is no link proxy, or it is not seen.</summary>
    public double? Proxy { get; init; }

    /// <summary>They share this machine's CPUs with the generator.</summary>
    public bool AreNodesHere { get; init; } = true;

    /// <summary>Null: not measured.</summary>
    public DisturbanceMetrics? Disturbance { get; init; }

    private double Instrument => Generator + (Proxy ?? 0);

    private bool FillsMachine => AreNodesHere && Nodes + Instrument >= DisturbanceRule.BusyShare * All;

    /// <summary>Why the generator fell behind: whoever had the CPUs was the limit. Null: that is not known.</summary>
    public string? WhyLate(string system)
    {
        if (!AreNodesHere || Nodes is not { } nodes)
        {
            return null;
        }

        if (FillsMachine)
        {
            return nodes > Instrument
                ? $"{system} was overloaded and the generator fell behind, as the nodes used {OfAll(nodes)}"
                : $"the load generator was overloaded: it used {OfAll(Instrument)}";
        }

        return Disturbance switch
        {
            { Spans.Count: > 0 } => "the generator fell behind while the machine was disturbed",
            { ThrottledPeriods: > 0 } => "the generator fell behind while a CPU quota throttled the run",
            _ => $"the generator fell behind although it and the nodes used only {OfAll(nodes + Instrument)}",
        };
    }

    /// <summary>Null: no operation was sent.</summary>
    public InstrumentMetrics? Of(RunOptions options, RunMetrics metrics) => metrics.Attempted == 0 ? null : new(
        Generator * Seconds * 1e6 / metrics.Attempted, Proxy * Seconds * 1e6 / metrics.Attempted,
        Warning(options, metrics.ScheduleLagP99Ns));

    /// <summary>
    /// A load that came on time had no limit. A store without nodes may lie within its client, and one with a
    /// saturated node is a limit itself.
    /// </summary>
    internal string? Warning(RunOptions options, long? lagNanos)
    {
        var (isClosed, isLate) = (options.RatePerSecond is null, lagNanos > Math.Min(options.MaxLagNanos, LateNanos));
        var isSaturated = Generator >= Saturated * Math.Max(1, options.Generators);

        // Each client of a closed loop is either worked for or waits.
        var isMost = Instrument > Nodes
            && (isSaturated || FillsMachine || (isClosed && Instrument > options.Clients / 2.0));
        var isMostOfRest = isClosed && Instrument > Nodes && Disturbance?.OtherCpus >= All / 2.0;
        if (!(isClosed || isLate) || options.Nodes == 0 || BusiestNode >= Saturated
            || !(isMost || isSaturated || isMostOfRest))
        {
            return null;
        }

        return $"the load generator, not {options.System.Facts.Title}, {(isMost ? "was" : "may have been")} the bottleneck: "
            + $"{(Proxy is null ? "it" : "with the link proxy it")} used {NoiseText.Cpus(Instrument)} CPUs"
            + (Nodes is { } nodes ? $", the nodes {NoiseText.Cpus(nodes)}" : "");
    }

    private string OfAll(double cpus) => string.Create(CultureInfo.InvariantCulture, $"{cpus:F1} of {All:0.##} CPUs");
}
