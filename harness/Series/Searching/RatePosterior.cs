namespace Testbed.Harness.Series.Searching;

/// <summary>The outcome of one run in a rate search.</summary>
/// <param name="Step">The run's rate, as the number of 4.4 % steps above the starting rate.</param>
internal readonly record struct RateTry(int Step, bool IsMet);

/// <summary>
/// The Bayesian posterior distribution of the maximum rate that a cluster can sustain, on a logarithmic scale of rate
/// steps. Noise from other processes can only make a run worse. A run that meets the thresholds therefore proves that
/// the maximum is at least its rate, while a failing run only makes higher rates less likely. The prior halves with
/// each doubling of the rate, and the likelihood is a mixture of two models: a quiet machine and a noisy one.
/// </summary>
internal sealed class RatePosterior
{
    /// <summary>The number of steps that double the rate. Each step adds 4.4 %.</summary>
    public const int StepsPerDoubling = 16;

    // The number of rate steps to model above the best passing rate. Higher rates have negligible probability.
    private const int StepsAhead = 4 * StepsPerDoubling;

    // The noise models for a quiet and a noisy machine. Each failure at a rate that proves sustainable shifts weight to
    // the noisy model, so later failures count as weaker evidence.
    private static readonly Machine[] s_machines =
    [
        new(Share: 0.6, Disturbs: 0.05, DisturbsAgain: 0.05),
        new(Share: 0.4, Disturbs: 0.35, DisturbsAgain: 0.6),
    ];

    private readonly double[] _chances;

    /// <param name="tries">All runs so far, in order.</param>
    /// <param name="best">The highest rate step at which a run met the thresholds.</param>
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
    /// Returns the probability that the maximum sustainable rate is at most <paramref name="steps"/> steps above the
    /// best passing rate.
    /// </summary>
    public double Within(int steps) => _chances.Take(steps + 1).Sum();

    /// <summary>Returns a quantile of the posterior, as a number of rate steps above the best passing rate.</summary>
    public int StepsFor(double chance) =>
        Enumerable.Range(0, StepsAhead).First(steps => Within(steps) >= chance);

    /// <param name="Share">The prior probability of this noise model.</param>
    /// <param name="Disturbs">The probability that noise makes a run fail at a sustainable rate.</param>
    /// <param name="DisturbsAgain">The probability of such a failure if the previous run also failed. It can be higher,
    /// because a slow period may span several runs.</param>
    private sealed record Machine(double Share, double Disturbs, double DisturbsAgain)
    {
        /// <summary>
        /// Returns this noise model's prior probability multiplied by the likelihood of the observed runs, assuming
        /// that <c>highest</c> is the highest sustainable rate step.
        /// </summary>
        public double ChanceOf(IReadOnlyList<RateTry> tries, int kept, int highest) => tries.Index()
            .Where(run => !run.Item.IsMet && run.Item.Step <= highest)
            .Select(run => run.Index == 0 || tries[run.Index - 1].IsMet ? Disturbs : DisturbsAgain)
            .Aggregate(Share * Math.Pow(1 - Disturbs, kept), (all, one) => all * one);
    }
}
