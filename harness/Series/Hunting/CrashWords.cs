using System.Text.RegularExpressions;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Extracts the words that identify a crash from the last lines of a log.</summary>
internal static partial class CrashWords
{
    private const int MaxWords = 12;
    private const RegexOptions Options = RegexOptions.Multiline | RegexOptions.ExplicitCapture;

    /// <summary>Returns words such as <c>index-out-of-range</c>, or null if the lines hold no crash report.</summary>
    public static string? Of(IReadOnlyList<string> lines)
    {
        var message = MessageOf(string.Join('\n', lines));
        var words = Word().Matches(VariablePart().Replace(message, " "));

        // Prefer the phrase from the panic line if it is specific enough, because users' existing --known lists
        // identify findings by that phrase.
        var phrase = AlarmPhrase(lines);
        var isSpecific = phrase is not null
            && message.Contains(phrase, StringComparison.Ordinal) && !GenericPhrase().IsMatch(phrase);
        if (!isSpecific && words.Count > 0)
        {
            phrase = string.Join(' ', words.Take(MaxWords).Select(word => word.Value));
        }

        return phrase?.ToLowerInvariant().Replace(' ', '-');
    }

    /// <summary>Returns the longest phrase of the first line that reports a panic, or null if there is none.</summary>
    public static string? AlarmPhrase(IReadOnlyList<string> lines) =>
        lines.FirstOrDefault(LogAlarms.IsAlarm) is { } alarm ? StoreKnowledge.PhraseOf(alarm) : null;

    private static string MessageOf(string log)
    {
        // Prefer a crash report with a prefix such as "panic:". Otherwise use the last exception in the log, because
        // the store may have handled the earlier ones.
        var report = ReportWithHeader().Matches(log).FirstOrDefault() ?? BareException().Matches(log).LastOrDefault();
        return report is null ? "" : string.Join(' ', report.Groups["text"].Captures.Select(part => part.Value));
    }

    [GeneratedRegex(
        @"panicked at ('(?<text>.*)', |.*:\n(?<text>.*))" // Rust, old and new format
        + "|^(panic|fatal error): (runtime error: )?(?<text>.*)" // Go
        + """|^(Exception in thread ".*?"|Unhandled exception\.) (\w+\.)*(?<text>.*)""" // Java, .NET
        + @"|^terminate called after throwing an instance of '(?<text>.*)'(\nwhat\(\):(?<text>.*))?" // C++
        + @"|Assertion [`'](?<text>.*)' failed|ERROR: \w+Sanitizer: (?<text>.*?)( on |$)" // C, C++
        + @"|==> \S+ '(?<text>.*)' is not true" // Redis
        + @"|^(?<text>assert\b.*)\n([~^]+\n)?AssertionError$", // Python, an assertion without a message
        Options)]
    private static partial Regex ReportWithHeader();

    [GeneratedRegex(
        @"^(Caused by: )?(\w+\.)*(?<text>\w*(Error|Exception)( \[\w+\])?(: .*)?)$" // Node.js, Java, Python
        + """|^File ".*", line .*\n(.*\n){0,2}?(\w+\.)*(?<text>[A-Z][a-z]\w*(: .*)?)$""", // Python, any class
        Options)]
    private static partial Regex BareException();

    // Quoted values, paths, and anything with a digit differ from run to run.
    [GeneratedRegex(@"(?<!\w)'[^']*'|\S*[/\\]\S*|[\w-]*\d[\w-]*")]
    private static partial Regex VariablePart();

    [GeneratedRegex("[A-Za-z]+")]
    private static partial Regex Word();

    [GeneratedRegex(@"^(assertion( failed)?|\w*(Error|Exception))$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex GenericPhrase();
}
