namespace Testbed.Harness.Series;

/// <summary>
/// Orders the runs of the baseline (A) and the candidate (B) as ABBA, then BAAB, and so on, so that linear and
/// quadratic drift in the machine's speed affect both equally. Each block of four runs shares a seed, so the difference
/// between its two A runs, or its two B runs, measures noise.
/// </summary>
internal static class Turns
{
    /// <summary>
    /// Returns which configuration the run with this index uses: 0 for the baseline, 1 for the candidate.
    /// </summary>
    public static int SideOf(int run) => PairOf(run) % 4 is 1 or 2 ? 1 - (run % 2) : run % 2;

    /// <summary>
    /// Returns the index of the configuration that a run uses. If more than two configurations are compared, they run
    /// alternately in forward and reverse order.
    /// </summary>
    public static int SideOf(int run, int sides) =>
        sides == 2 ? SideOf(run) : run / sides % 2 == 0 ? run % sides : sides - 1 - (run % sides);

    public static int PairOf(int run) => run / 2;

    /// <summary>
    /// Returns the seed for a round, which has one run per compared configuration. The seed changes every two rounds.
    /// </summary>
    public static ulong SeedOfPair(ulong first, int pair) => first + (ulong)(pair / 2);
}
