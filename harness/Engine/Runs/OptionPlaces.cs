namespace Testbed.Harness.Runs;

/// <summary>Where options were said that did not stand on the command line.</summary>
public sealed record OptionPlaces
{
    /// <summary>All that was said stood there.</summary>
    public static OptionPlaces None { get; } = new();

    /// <summary>
    /// By option, such as <c>--rate</c>: a variable, a file with its line, or the run that is made again.
    /// </summary>
    public IReadOnlyDictionary<string, string> ByOption { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Names of variables that say options. They are no environment of a run: its options hold what they say.
    /// </summary>
    public IReadOnlySet<string> Variables { get; init; } = new HashSet<string>();

    /// <summary>Every option with its place, in one line; null: all stood on the command line.</summary>
    public string? Line => ByOption.Count == 0 ? null : string.Join("; ", ByOption
        .GroupBy(option => option.Value, StringComparer.Ordinal)
        .Select(place => $"{string.Join(", ", place.Select(option => option.Key))} from {place.Key}"));

    /// <summary>True when a variable said the option.</summary>
    public bool IsVariable(string option) =>
        ByOption.TryGetValue(option, out var place) && Variables.Contains(place);

    /// <summary>A message about options with the places of those it names before it.</summary>
    public string Locate(string message)
    {
        var places = ByOption
            .Where(option => Names(message, option.Key)
                || (option.Key == "--property" && message.StartsWith("-p ", StringComparison.Ordinal)))
            .Select(option => option.Value).Distinct(StringComparer.Ordinal).ToList();
        return places.Count == 0 ? message : $"{string.Join(", ", places)}: {message}";
    }

    /// <summary>True when an option stands in a text as a word of its own.</summary>
    private static bool Names(string text, string option)
    {
        for (var at = text.IndexOf(option, StringComparison.Ordinal); at >= 0;
            at = text.IndexOf(option, at + 1, StringComparison.Ordinal))
        {
            var end = at + option.Length;
            if (end == text.Length || !(char.IsAsciiLetterOrDigit(text[end]) || text[end] == '-'))
            {
                return true;
            }
        }

        return false;
    }
}
