namespace Testbed.Harness.Series;

/// <summary>
/// Orders the runs of two sides as A B B A, then B A A B, and so on, so that linear and quadratic drift in the
/// machine's speed affect both equally. Every two pairs share a seed, so the difference between one side's two runs
/// measures noise.
/// </summary>
internal static class Turns
{
    /// <summary>Returns the side of a run: 0 for the baseline, 1 for the candidate.</summary>
    public static int SideOf(int run) => PairOf(run) % 4 is 1 or 2 ? 1 - (run % 2) : run % 2;

    /// <summary>
    /// Returns the side of a run for any number of sides. More than two sides run in forward, then reverse order.
    /// </summary>
    public static int SideOf(int run, int sides) =>
        sides == 2 ? SideOf(run) : run / sides % 2 == 0 ? run % sides : sides - 1 - (run % sides);

    public static int PairOf(int run) => run / 2;

    /// <summary>The seed of a pair, or of a round of more than two systems.</summary>
    public static ulong SeedOfPair(ulong first, int pair) => first + (ulong)(pair / 2);
}
