namespace Testbed.Tests.Unit.Clusters;

/// <summary>
/// Holds what the model left of a program against what real file systems left. Of two values of a fact, the one that
/// the program gave it later is the one that keeps more.
/// </summary>
internal sealed class Comparison(FileProgram program, DiskFacts model)
{
    // A file that is gone has no facts to compare. Its loss shows in its directory.
    private IEnumerable<DiskFact> Facts =>
        program.States.Append(model).SelectMany(state => state.Present).Distinct().Where(fact => model.Has(fact.File));

    /// <summary>Also finds a value that the program never gave.</summary>
    public IEnumerable<DiskFact> SyncedButLost() => Facts.Where(fact => !IsAllowed(fact));

    public IEnumerable<DiskFact> KeptButLostBy(DiskFacts real, bool isBtrfs) => Facts.Where(
        fact => real.Has(fact.File) && IsOlder(real, model, fact) && !(isBtrfs && IsRevived(real, fact)));

    public IEnumerable<DiskFact> NamesDroppedButKeptBy(IReadOnlyList<DiskFacts> all) =>
        Facts.Where(fact => fact is EntryFact && all.All(real => real.Has(fact.File) && IsOlder(model, real, fact)));

    private bool IsAllowed(DiskFact fact)
    {
        var values = program.States.Skip(program.SyncedAt(fact)).Select(state => state[fact]).ToList();

        // The sync of a range makes a file only as long as that range needs.
        return fact is LengthFact ? model[fact] >= values.Min() && model[fact] <= values.Max()
            : values.Contains(model[fact]);
    }

    /// <summary>
    /// If a file gets a name and loses it again, btrfs can forget both changes, even where the first was synced.
    /// The model never takes back what a sync has kept.
    /// </summary>
    private bool IsRevived(DiskFacts real, DiskFact fact)
    {
        var later = program.States.Skip(StatesLike(real, fact).LastOrDefault() + 1).Select(state => state[fact]);
        return fact is EntryFact && later.SkipWhile(file => file == 0).Distinct().Count() > 1;
    }

    private bool IsOlder(DiskFacts one, DiskFacts other, DiskFact fact)
    {
        if (one[fact] == other[fact])
        {
            return false;
        }

        var isOtherFinal = other[fact] == program.States[^1][fact];
        var states = StatesLike(one, fact).ToList();
        return states.Count == 0 ? isOtherFinal : states[^1] < StatesLike(other, fact).FirstOrDefault();
    }

    private IEnumerable<int> StatesLike(DiskFacts left, DiskFact fact) =>
        Enumerable.Range(0, program.States.Count).Where(state => program.States[state][fact] == left[fact]);
}
