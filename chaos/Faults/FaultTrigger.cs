namespace Testbed.Faults;

/// <summary>The event that triggers a fault. Events before the fault's scheduled time are ignored.</summary>
/// <param name="Pattern">The kind of the other fault, a substring of the log line, or the file's name or path. A *
/// matches any text.</param>
public sealed record FaultTrigger(EventKind Kind, string Pattern = "")
{
    public const int MaxNth = 1_000_000;

    /// <summary>The one-based number of the matching event that triggers the fault.</summary>
    public int Nth { get; init; } = 1;

    /// <summary>The delay between the event and the fault.</summary>
    public long AfterNanos { get; init; }

    /// <summary>The maximum time to wait for the event. If null, the fault waits until its phase ends.</summary>
    public long? WithinNanos { get; init; }

    /// <summary>The event as written after <c>on</c>, such as <c>rename *.tmp</c>.</summary>
    public string Event => Kind.HasSubject() ? $"{EventKinds.WordOf(Kind)} {Quoted(Pattern)}" : EventKinds.WordOf(Kind);

    public bool Matches(ClusterEvent seen)
    {
        if (seen.Kind != Kind)
        {
            return false;
        }

        if (Kind == EventKind.LogLine)
        {
            return IsMatch($"*{Pattern}*", seen.Subject);
        }

        var name = seen.Subject[(seen.Subject.LastIndexOf('/') + 1)..];
        return IsMatch(Pattern, seen.Subject) || IsMatch(Pattern, name);
    }

    /// <summary>Formats the trigger in <c>--fault</c> syntax.</summary>
    public override string ToString() => Format(Event);

    /// <summary>Formats the trigger for result files.</summary>
    internal string ToStoredString() => Format(Kind == EventKind.NewLeader ? EventKinds.StoredNewLeader : Event);

    private string Format(string happening)
    {
        var text = "on " + happening;
        if (Nth > 1)
        {
            text += FormattableString.Invariant($" nth {Nth}");
        }

        if (AfterNanos > 0)
        {
            text += " after " + DurationText.Format(AfterNanos);
        }

        return WithinNanos is { } within ? $"{text} within {DurationText.Format(within)}" : text;
    }

    /// <summary>
    /// Matches a wildcard pattern. Each literal part matches its first occurrence, so there is no backtracking.
    /// </summary>
    private static bool IsMatch(string pattern, string text)
    {
        var parts = pattern.Split('*');
        if (parts.Length == 1 || !text.StartsWith(parts[0], StringComparison.Ordinal))
        {
            return pattern == text;
        }

        var from = parts[0].Length;
        foreach (var part in parts[1..^1])
        {
            var found = text.IndexOf(part, from, StringComparison.Ordinal);
            if (found < 0)
            {
                return false;
            }

            from = found + part.Length;
        }

        return text.AsSpan(from).EndsWith(parts[^1], StringComparison.Ordinal);
    }

    private static string Quoted(string pattern)
    {
        if (!pattern.Any(char.IsWhiteSpace) && pattern is not ['\'' or '"', ..])
        {
            return pattern;
        }

        return pattern.Contains('\'', StringComparison.Ordinal) ? $"\"{pattern}\"" : $"'{pattern}'";
    }
}
