using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>What a kind of round gets of a budget.</summary>
/// <param name="Weight">Its time, relative to that of the other kinds.</param>
/// <param name="Rounds">So many rounds are needed, and enough; null: the statistics decide.</param>
internal sealed record RoundShare(RoundKind Kind, int Weight, int? Rounds = null);

/// <summary>Shares a budget among the kinds of rounds. Pure.</summary>
internal sealed class RoundSchedule(IReadOnlyList<RoundShare> shares)
{
    private readonly List<(RoundKind Kind, TimeSpan Took)> _made = [];

    /// <summary>All rounds, also those before a restart.</summary>
    public int Count { get; private set; }

    /// <summary>Every kind that needs a number of rounds has them.</summary>
    public bool HasNeededRounds => !shares.Any(share => CountOf(share.Kind) < share.Rounds);

    public int CountOf(RoundKind kind) => _made.Count(round => round.Kind == kind);

    public void Add(RoundKind kind, TimeSpan took)
    {
        _made.Add((kind, took));
        Count++;
    }

    /// <summary>The kinds that share the budget begin anew.</summary>
    public void Restart() => _made.RemoveAll(round => shares.Any(share => share.Kind == round.Kind));

    /// <summary>The kind that is furthest behind its share, of those that still fit; null: none does.</summary>
    public RoundKind? Next(Func<TimeSpan, bool> hasTimeFor, IEnumerable<RoundKind> except) => shares
        .ExceptBy(except, share => share.Kind)
        .Where(share => CountOf(share.Kind) != share.Rounds && Fits(share.Kind, hasTimeFor))
        .MinBy(share => TimeOf(share.Kind) / share.Weight)?.Kind;

    /// <summary>The load and the kills that the user asked for are made once, however short the budget.</summary>
    private bool Fits(RoundKind kind, Func<TimeSpan, bool> hasTimeFor) => CountOf(kind) == 0
        ? kind != RoundKind.Saturation || hasTimeFor(TimeSpan.Zero)
        : hasTimeFor(TimeOf(kind) / CountOf(kind));

    private TimeSpan TimeOf(RoundKind kind) =>
        TimeSpan.FromTicks(_made.Where(round => round.Kind == kind).Sum(round => round.Took.Ticks));
}
