using Testbed.Checker;

namespace Testbed.Harness.Planning.DataSets;

/// <summary>
/// Orders the writers of a data set without clocks. Each run records which writers had ended when it began, so their
/// settled values are older than all of its own.
/// </summary>
internal static class WriterOrder
{
    /// <summary>Returns the writers that have ended, except those that another of them is known to follow.</summary>
    public static Dictionary<uint, long> Latest(IReadOnlyList<DataSetWriter> writers)
    {
        var ended = writers.Where(writer => writer.HasEnded).ToList();
        return ended.Where(earlier => !ended.Exists(later => Follows(later, earlier)))
            .ToDictionary(writer => writer.Id, writer => writer.Settled);
    }

    /// <summary>Drops a writer. The writers that followed it then follow its predecessors.</summary>
    public static List<DataSetWriter> Without(IReadOnlyList<DataSetWriter> writers, DataSetWriter dropped)
    {
        return [.. writers.Where(writer => writer.Id != dropped.Id).Select(Inherit)];

        DataSetWriter Inherit(DataSetWriter writer)
        {
            if (!Follows(writer, dropped))
            {
                return writer;
            }

            var all = writer.After!.Concat(dropped.After ?? new Dictionary<uint, long>());
            var listed = all.Where(each => each.Key != dropped.Id && writers.Any(other => other.Id == each.Key));
            return writer with { After = listed.DistinctBy(each => each.Key).ToDictionary() };
        }
    }

    /// <summary>
    /// Gives each writer an interval, such that one ends before another begins only if that is known to be true. A
    /// writer ends at its place in the list, and begins before the first writer that it is not known to follow.
    /// </summary>
    public static Dictionary<uint, WriterSpan> Spans(IReadOnlyList<DataSetWriter> writers)
    {
        Dictionary<uint, WriterSpan> spans = [];
        Dictionary<uint, HashSet<uint>> predecessors = [];
        foreach (var (place, writer) in writers.Index())
        {
            var earlier = writers.Take(place).ToList();
            var followed = earlier.Where(other => Follows(writer, other))
                .SelectMany(other => predecessors[other.Id].Append(other.Id)).ToHashSet();
            predecessors[writer.Id] = followed;

            // A run that has not signed off has no settled values, so it need not precede anything.
            var first = earlier.TakeWhile(other => !other.HasEnded || followed.Contains(other.Id)).Count();
            spans[writer.Id] = new WriterSpan(first, place);
        }

        return spans;
    }

    // A load never signs off. If it has settled more records since, it was still writing.
    private static bool Follows(DataSetWriter later, DataSetWriter earlier) => earlier.HasEnded
        && later.After is { } after && after.TryGetValue(earlier.Id, out var settled) && settled == earlier.Settled;
}
