using System.Globalization;
using Testbed.Harness.Options.Parts;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>The average CPU usage of each component during the measurement, used to identify the bottleneck.</summary>
/// <param name="All">The number of CPUs available to the run. May be fractional under a quota.</param>
/// <param name="Nodes">The CPUs used by the nodes, or null if any node's usage is unknown.</param>
/// <param name="Generator">The CPUs used by the harness, its generators and client programs.</param>
internal sealed record CpuUsage(double All, double? Nodes, double Generator)
{
    /// <summary>
    /// The fraction of one CPU that counts as saturated. A generator sends from one thread at a time, and many stores
    /// also respond from a single thread.
    /// </summary>
    private const double Saturated = 0.9;

    /// <summary>A p99 schedule lag above this counts as late, even if <c>--max-lag</c> allows more.</summary>
    private const long LateNanos = 50_000_000;

    public double Seconds { get; init; }

    public double BusiestNode { get; init; }

    /// <summary>The CPUs used by the link proxy, or null if there is no proxy or it cannot be measured.</summary>
    public double? Proxy { get; init; }

    /// <summary>True if the nodes share this machine's CPUs with the generator.</summary>
    public bool AreNodesHere { get; init; } = true;

    /// <summary>The interference from outside the run, or null if it was not measured.</summary>
    public DisturbanceMetrics? Disturbance { get; init; }

    private double Instrument => Generator + (Proxy ?? 0);

    private bool FillsMachine => AreNodesHere && Nodes + Instrument >= DisturbanceRule.BusyShare * All;

    /// <summary>
    /// Explains why the generator fell behind, based on which component used the CPUs. Returns null if that is unknown.
    /// </summary>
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
            { Spans.Count: > 0 } => "the generator fell behind during CPU contention from outside the run",
            { ThrottledPeriods: > 0 } => "the generator fell behind while a CPU quota throttled the run",
            _ => $"the generator fell behind although it and the nodes used only {OfAll(nodes + Instrument)}",
        };
    }

    /// <summary>
    /// Computes the CPU cost per operation of the generator and proxy. Returns null if no operation was sent.
    /// </summary>
    public InstrumentMetrics? Of(LoadSettings load, StoreSetup store, RunMetrics metrics) =>
        metrics.Attempted == 0 ? null : new(
        Generator * Seconds * 1e6 / metrics.Attempted, Proxy * Seconds * 1e6 / metrics.Attempted,
        Warning(load, store, metrics.ScheduleLagP99Ns));

    /// <summary>
    /// Returns a warning if the load generator may have been the bottleneck, or null. There is no warning if the load
    /// kept to its schedule, if the store has no nodes (it may run inside its client), or if a node was saturated.
    /// </summary>
    internal string? Warning(LoadSettings load, StoreSetup store, long? lagNanos)
    {
        var isClosed = !load.Shape.IsPaced;
        var isLate = lagNanos > Math.Min(load.MaxLagNanos, LateNanos);
        var isSaturated = Generator >= Saturated * Math.Max(1, load.Generators);

        // In a closed loop, each client is either using the generator's CPU or waiting for the store.
        var holdsClients = isClosed && Instrument > load.Clients / 2.0;
        var isMost = Instrument > Nodes && (isSaturated || FillsMachine || holdsClients);
        var isMostOfRest = isClosed && Instrument > Nodes && Disturbance?.OtherCpus >= All / 2.0;
        if (!(isClosed || isLate) || store.Nodes == 0 || BusiestNode >= Saturated
            || !(isMost || isSaturated || isMostOfRest || (holdsClients && Nodes is null)))
        {
            return null;
        }

        return $"the load generator, not {store.System.Facts.Title}, {(isMost ? "was" : "may have been")} the bottleneck: "
            + $"{(Proxy is null ? "it" : "with the link proxy it")} used {NoiseText.Cpus(Instrument)} CPUs"
            + (Nodes is { } nodes ? $", the nodes {NoiseText.Cpus(nodes)}" : "");
    }

    private string OfAll(double cpus) => string.Create(CultureInfo.InvariantCulture, $"{cpus:F1} of {All:0.##} CPUs");
}
