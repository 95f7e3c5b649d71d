namespace Testbed.Harness.Series.Searching;

/// <summary>The outcome of one run in a rate search.</summary>
/// <param name="Step">The run's rate, in steps above the starting rate.</param>
internal readonly record struct RateTry(int Step, bool IsMet);

/// <summary>
/// The Bayesian posterior over the highest rate step that a cluster can sustain. Noise from other programs can only
/// make a run worse. A run that meets the thresholds therefore rules out all lower steps, but a miss only makes higher
/// steps less likely. The prior halves with each doubling of the rate, and the likelihood is a mixture of a quiet and a
/// noisy machine.
/// </summary>
internal sealed class RatePosterior
{
    /// <summary>The number of steps that double the rate. Each step adds 4.4 %.</summary>
    public const int StepsPerDoubling = 16;

    // Steps beyond this have negligible probability.
    private const int StepsAhead = 4 * StepsPerDoubling;

    // A quiet and a noisy machine. Each miss that turns out to be spurious shifts weight to the noisy one, so later
    // misses count for less.
    private static readonly Machine[] s_machines =
    [
        new(Share: 0.6, Disturbs: 0.05, DisturbsAgain: 0.05),
        new(Share: 0.4, Disturbs: 0.35, DisturbsAgain: 0.6),
    ];

    private readonly double[] _chances;

    /// <param name="tries">All runs so far, in order.</param>
    /// <param name="best">The highest step at which a run met the thresholds.</param>
    public RatePosterior(IReadOnlyList<RateTry> tries, int best)
    {
        // Ignore much lower rates: they pass even on a noisy machine, so they say nothing about the noise.
        var kept = tries.Count(run => run.IsMet && run.Step > best - StepsPerDoubling);
        double[] weights = [.. Enumerable.Range(0, StepsAhead).Select(ahead =>
            Math.Pow(0.5, (double)ahead / StepsPerDoubling)
            * s_machines.Sum(machine => machine.ChanceOf(tries, kept, best + ahead)))];
        var all = weights.Sum();
        _chances = [.. weights.Select(weight => weight / all)];
    }

    /// <summary>
    /// Returns the probability that the highest sustainable step is at most <paramref name="steps"/> above the best so
    /// far.
    /// </summary>
    public double Within(int steps) => _chances.Take(steps + 1).Sum();

    /// <summary>Returns a quantile of the posterior, in steps above the best so far.</summary>
    public int StepsFor(double chance) =>
        Enumerable.Range(0, StepsAhead).First(steps => Within(steps) >= chance);

    /// <param name="Share">The prior probability of this kind of machine.</param>
    /// <param name="Disturbs">The probability of a miss at a sustainable rate.</param>
    /// <param name="DisturbsAgain">That probability right after another miss, since a slow period spans several
    /// runs.</param>
    private sealed record Machine(double Share, double Disturbs, double DisturbsAgain)
    {
        /// <summary>
        /// Returns this machine's prior times the likelihood of the runs, given the highest sustainable step.
        /// </summary>
        public double ChanceOf(IReadOnlyList<RateTry> tries, int kept, int highest) => tries.Index()
            .Where(run => !run.Item.IsMet && run.Item.Step <= highest)
            .Select(run => run.Index == 0 || tries[run.Index - 1].IsMet ? Disturbs : DisturbsAgain)
            .Aggregate(Share * Math.Pow(1 - Disturbs, kept), (all, one) => all * one);
    }
}
