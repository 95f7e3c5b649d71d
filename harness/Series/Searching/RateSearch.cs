using System.Globalization;

namespace Testbed.Harness.Series.Searching;

/// <summary>
/// Finds the highest rate that meets a set of thresholds, by probabilistic bisection. The search doubles the rate until
/// a threshold is missed. Each further run roughly halves the posterior (<see cref="RatePosterior"/>), until a noticeably
/// higher rate is very unlikely to be sustainable. Finally, a second run confirms the result. Does no I/O.
/// </summary>
/// <param name="first">The starting rate in operations per second.</param>
internal sealed class RateSearch(double first)
{
    private const int Doubling = RatePosterior.StepsPerDoubling;
    private const double Max = 10_000_000;

    /// <summary>
    /// The confidence needed to stop the search: the probability that a rate two steps (9 %) above the best passing
    /// rate is not sustainable.
    /// </summary>
    private const double Sure = 0.97;

    /// <summary>
    /// The posterior quantile to try next. It is below the median because a passing run is more informative than a
    /// failing one.
    /// </summary>
    private const double Aim = 0.4;

    /// <summary>The number of failing runs at the lowest rate after which the search gives up.</summary>
    private const int MissesForNone = 3;

    /// <summary>
    /// The number of failing runs at a rate after which the search tries to confirm the next lower rate instead.
    /// </summary>
    private const int MissesForLower = 2;

    private readonly List<RateTry> _tries = [];
    private readonly double _min = Math.Min(first, 10);
    private int? _next = 0;

    /// <summary>
    /// The highest sustainable rate so far, or null if no run has passed. A single run may have been lucky, so this is
    /// the rate of the second-highest passing run if there is one.
    /// </summary>
    public double? Met => RateOf(Kept.Take(2).Cast<int?>().LastOrDefault());

    /// <summary>The lowest failing rate above all passing rates, or null if there is none.</summary>
    public double? Missed => RateOf(_tries.Where(run => !run.IsMet && Kept.All(kept => kept < run.Step))
        .Min(run => (int?)run.Step));

    /// <summary>The rate to try next, or null if the search is done.</summary>
    public double? Next => RateOf(_next);

    /// <summary>The rate steps of the runs that met the thresholds, in descending order.</summary>
    private IEnumerable<int> Kept => _tries.Where(run => run.IsMet).Select(run => run.Step).OrderDescending();

    /// <summary>Records the outcome of a run at the rate <see cref="Next"/>.</summary>
    public void Add(bool isMet)
    {
        _tries.Add(new RateTry(_next ?? throw new InvalidOperationException("the search is done"), isMet));
        _next = Kept.Any() ? Above(Kept.First()) ?? Confirming() : Below(_tries.Min(run => run.Step));
    }

    private int? Below(int lowest) => RateOf(lowest - Doubling) >= _min ? lowest - Doubling
        : MissesAt(lowest) < MissesForNone ? lowest : null;

    /// <summary>
    /// Returns the next rate step to try above the best passing one, or null if no higher rate is worth trying.
    /// </summary>
    private int? Above(int best)
    {
        if (Missed is null)
        {
            return RateOf(best + Doubling) <= Max ? best + Doubling : null;
        }

        var odds = new RatePosterior(_tries, best);
        return odds.Within(1) >= Sure && MissesAt(best + 1) > 0
            ? null : best + Math.Max(1, odds.StepsFor(Aim));
    }

    /// <summary>
    /// Returns the rate step for a confirmation run: the highest step above the second-best passing run, up to the best
    /// one, that has not failed too often. Returns null if there is none.
    /// </summary>
    private int? Confirming()
    {
        var best = Kept.First();
        var second = Kept.Skip(1).FirstOrDefault(best - Doubling);
        return Enumerable.Range(second + 1, best - second).Cast<int?>()
            .LastOrDefault(step => MissesAt(step) < MissesForLower);
    }

    private int MissesAt(int? step) => _tries.Count(run => !run.IsMet && run.Step == step);

    /// <summary>
    /// Converts a step to a rate with three significant digits, which is readable and as precise as the measurement.
    /// </summary>
    private double? RateOf(int? step) => step switch
    {
        null => null,
        0 => first,
        { } steps => double.Parse(
            (first * Math.Pow(2, (double)steps / Doubling)).ToString("G3", CultureInfo.InvariantCulture),
            CultureInfo.InvariantCulture),
    };
}
