using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>The share of the time budget for one kind of round.</summary>
/// <param name="Weight">The time for this kind, relative to the other kinds.</param>
/// <param name="Rounds">The exact number of rounds needed, or null to let the statistics decide.</param>
internal sealed record RoundShare(RoundKind Kind, int Weight, int? Rounds = null);

/// <summary>Divides a time budget among the kinds of rounds. Does no I/O.</summary>
internal sealed class RoundSchedule(IReadOnlyList<RoundShare> shares)
{
    private readonly List<(RoundKind Kind, TimeSpan Took)> _made = [];

    /// <summary>The total number of rounds, including those before a restart.</summary>
    public int Count { get; private set; }

    /// <summary>True if every kind with a fixed number of rounds has reached it.</summary>
    public bool HasNeededRounds => !shares.Any(share => CountOf(share.Kind) < share.Rounds);

    public int CountOf(RoundKind kind) => _made.Count(round => round.Kind == kind);

    public void Add(RoundKind kind, TimeSpan took)
    {
        _made.Add((kind, took));
        Count++;
    }

    /// <summary>Resets the counts and times of the kinds that share the budget.</summary>
    public void Restart() => _made.RemoveAll(round => shares.Any(share => share.Kind == round.Kind));

    /// <summary>
    /// Returns the kind that is furthest behind its share and still fits in the budget, or null if none fits.
    /// </summary>
    public RoundKind? Next(Func<TimeSpan, bool> hasTimeFor, IEnumerable<RoundKind> except) => shares
        .ExceptBy(except, share => share.Kind)
        .Where(share => CountOf(share.Kind) != share.Rounds && Fits(share.Kind, hasTimeFor))
        .MinBy(share => TimeOf(share.Kind) / share.Weight)?.Kind;

    /// <summary>
    /// Checks whether another round fits. The first main round and the first kill round run regardless of the budget.
    /// </summary>
    private bool Fits(RoundKind kind, Func<TimeSpan, bool> hasTimeFor) => CountOf(kind) == 0
        ? kind != RoundKind.Saturation || hasTimeFor(TimeSpan.Zero)
        : hasTimeFor(TimeOf(kind) / CountOf(kind));

    private TimeSpan TimeOf(RoundKind kind) =>
        TimeSpan.FromTicks(_made.Where(round => round.Kind == kind).Sum(round => round.Took.Ticks));
}
