namespace Testbed.Evaluation;

/// <summary>Looks up the metrics that thresholds accept, for the parser, the help text and the manual.</summary>
public static class ThresholdMetrics
{
    public static IReadOnlyList<ThresholdMetric> All { get; } =
        [.. Metrics.All.Select(metric => metric.Limit).OfType<ThresholdMetric>()];

    /// <summary>The metric families, with names abbreviated like <c>(reads|writes).(p50|p99)</c>.</summary>
    public static IReadOnlyList<(string Names, ThresholdMetric First)> Alike { get; } =
        [.. All.GroupBy(metric => metric.Means).Select(alike => (Short([.. alike]), alike.First()))];

    /// <summary>
    /// Finds a metric by name, or returns null. Case and punctuation are ignored, so <c>Read-p999</c> matches
    /// <c>read.p99.9</c>.
    /// </summary>
    public static ThresholdMetric? Find(string name) =>
        All.FirstOrDefault(metric => metric.Names.Any(known => Plain(known) == Plain(name)));

    /// <summary>Builds the error message for an unknown metric name.</summary>
    /// <param name="hint">Returns a "did you mean" suggestion for a misspelled name, or an empty string.</param>
    public static string Unknown(string name, Func<string, IEnumerable<string>, string> hint)
    {
        string[] names = [.. All.SelectMany(metric => metric.Names)];
        var ofSubject = names.Select(known => known.Split('.', 2)).Where(parts => parts.Length == 2)
            .GroupBy(parts => parts[0], parts => parts[1], StringComparer.Ordinal)
            .Where(known => Plain(name).StartsWith(Plain(known.Key), StringComparison.Ordinal))
            .MaxBy(known => known.Key.Length);
        string meant = hint(name, names);
        return $"there is no metric '{name}'"
            + (ofSubject is not null ? $"; {ofSubject.Key} has {string.Join(", ", ofSubject)}"
                : meant.Length > 0 ? meant : "; see harness run --help for a list");
    }

    /// <summary>Normalizes a name to lowercase letters and digits.</summary>
    internal static string Plain(string name) =>
        string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    private static string Short(IReadOnlyList<ThresholdMetric> alike)
    {
        string[][] parts = [.. alike.Select(metric => metric.Name.Split('.', 2))];
        return parts[0].Length == 1 ? string.Join(", ", alike.Select(metric => metric.Name))
            : $"{Choice(parts.Select(p => p[0]))}.{Choice(parts.Select(p => p[1]))}";

        static string Choice(IEnumerable<string> words) =>
            words.Distinct().ToList() is [var only] ? only : $"({string.Join('|', words.Distinct())})";
    }
}
