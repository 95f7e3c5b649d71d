using Testbed.Faults;

namespace Testbed.Harness.Series.Hunting;

/// <summary>The faults of one run while they are drawn. It takes only those that the run can have. Pure.</summary>
/// <param name="limits">With the run's duration, and whether it allows an outage.</param>
/// <param name="kinds">What the store can be given to single nodes.</param>
internal sealed class Schedule(FaultLimits limits, IReadOnlyList<FaultKind> kinds, FaultRandom random)
{
    /// <summary>The first fault comes once the load has begun.</summary>
    public const long CalmNanos = 300 * Milli;

    private const long Milli = 1_000_000;

    private readonly List<string> _faults = [];

    public FaultLimits Limits => limits;

    public IReadOnlyList<FaultKind> Kinds => kinds;

    public IReadOnlyList<string> Faults => _faults;

    /// <summary>Adds a fault, cut to the measured time. It leaves out one that does not fit the others.</summary>
    /// <param name="kind">Null adds nothing.</param>
    /// <param name="words">What follows the time, such as an event or arguments.</param>
    public void Add(FaultKind? kind, string target, long atNanos, long lastsNanos, string words = "")
    {
        var room = limits.DurationNanos - atNanos;
        if (kind is null || room < 100 * Milli)
        {
            return;
        }

        var lasts = kind.EndsAtOnce ? "" : "for " + Time(Math.Min(lastsNanos, room - Milli));
        string[] parts = [$"{kind}:{Fitting(target)}@{Time(atNanos)}", words, lasts, "if possible"];
        Add(string.Join(' ', parts.Where(part => part.Length > 0)));
    }

    /// <summary>The same for a fault as another schedule has it.</summary>
    public void Add(string text)
    {
        try
        {
            _ = FaultPlanCompiler.Compile(new FaultRequest { Faults = [.. _faults, text] }, limits, 0);
            _faults.Add(text);
        }
        catch (FaultPlanException)
        {
            // Another fault has that node, or the cluster has none to spare.
        }
    }

    /// <summary>One of these that the store can be given; null: none is.</summary>
    public FaultKind? AnyKind(params FaultKind[] wanted)
    {
        var possible = wanted.Where(kinds.Contains).ToList();
        return possible.Count == 0 ? null : Any(possible);
    }

    public T Any<T>(params IReadOnlyList<T> all) => all[random.Below(all.Count)];

    public bool OneIn(int cases) => random.Below(cases) == 0;

    /// <summary>A time between two multiples of a unit.</summary>
    public long Between(double min, double max, long unitNanos) =>
        (long)((min + ((max - min) * random.Below(1_001) / 1_000)) * unitNanos);

    public static string Time(long nanos) => DurationText.Format(Math.Max(1, nanos / Milli) * Milli);

    /// <summary>Where nobody leads, any node takes the place of a role.</summary>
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
