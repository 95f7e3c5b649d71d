using Testbed.Faults;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Builds the fault schedule of one run, and drops any fault that would make it invalid.</summary>
/// <param name="limits">The run's fault limits, including its duration and whether it allows an outage.</param>
/// <param name="kinds">The fault kinds that can be injected into this store's nodes.</param>
internal sealed class Schedule(FaultLimits limits, IReadOnlyList<FaultKind> kinds, FaultRandom random)
{
    /// <summary>The delay before the first fault, which gives the load time to start.</summary>
    public const long CalmNanos = 300 * Milli;

    private const long Milli = 1_000_000;

    private readonly List<string> _faults = [];

    public FaultLimits Limits => limits;

    public IReadOnlyList<FaultKind> Kinds => kinds;

    public IReadOnlyList<string> Faults => _faults;

    /// <summary>
    /// Adds a fault, shortening it if necessary to end within the measurement phase. The fault is skipped if it
    /// conflicts with those already scheduled.
    /// </summary>
    /// <param name="kind">The kind of fault. If null, nothing is added.</param>
    /// <param name="words">Additional clauses in <c>--fault</c> syntax, such as a trigger or arguments.</param>
    public void Add(FaultKind? kind, string target, long atNanos, long lastsNanos, string words = "")
    {
        var room = limits.DurationNanos - atNanos;
        if (kind is null || room < 100 * Milli)
        {
            return;
        }

        var lasts = kind.EndsAtOnce ? "" : "for " + Time(Math.Min(lastsNanos, room - Milli));
        string[] parts = [$"{kind}:{Fitting(target)}@{Time(atNanos)}", words, lasts, "if possible"];
        var text = string.Join(' ', parts.Where(part => part.Length > 0));
        try
        {
            _ = FaultPlanCompiler.Compile(new FaultRequest { Faults = [.. _faults, text] }, limits, 0);
            _faults.Add(text);
        }
        catch (FaultPlanException)
        {
            // Skip the fault: its node already has a fault at that time, or the cluster cannot tolerate losing another
            // node.
        }
    }

    /// <summary>Picks one of the given kinds that the store supports, or returns null if it supports none.</summary>
    public FaultKind? AnyKind(params FaultKind[] wanted)
    {
        var possible = wanted.Where(kinds.Contains).ToList();
        return possible.Count == 0 ? null : Any(possible);
    }

    public T Any<T>(params IReadOnlyList<T> all) => all[random.Below(all.Count)];

    public bool OneIn(int cases) => random.Below(cases) == 0;

    /// <summary>Returns a random duration between <c>min</c> and <c>max</c> times the unit.</summary>
    public long Between(double min, double max, long unitNanos) =>
        (long)((min + ((max - min) * random.Below(1_001) / 1_000)) * unitNanos);

    public static string Time(long nanos) => DurationText.Format(Math.Max(1, nanos / Milli) * Milli);

    /// <summary>Replaces a leader or follower target with an arbitrary node if the cluster has no such roles.</summary>
    private string Fitting(string target)
    {
        if (limits is { HasLeader: true, Nodes: > 1 } || !FaultText.TryTarget(target, out var role)
            || role.Kind is not (TargetKind.Leader or TargetKind.Follower))
        {
            return target;
        }

        return role.IsAgainstOthers && limits.Nodes > 1
            ? FaultTarget.Apart(random.Below(limits.Nodes), limits.Nodes).ToString() : "any";
    }
}
