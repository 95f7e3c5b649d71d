using System.Globalization;

namespace Testbed.Faults;

/// <summary>
/// The language of <c>--fault</c>: <c>KIND:TARGET@AT [for DURATION] [WORD NUMBER]</c>, such as
/// <c>pause:leader@10s for 5s</c>. KIND is one of <see cref="FaultKinds"/>; TARGET is a node (<c>2</c> or
/// <c>n2</c>), any, all, leader or follower; AT counts from the start of the measured time. Without a
/// duration the fault lasts until the measured time ends, and a restart as short as it can. What may follow
/// besides is said by the kind's arguments.
/// </summary>
public static class FaultText
{
    internal const string Form = "write KIND:TARGET@AT [for DURATION], such as \"pause:leader@10s for 5s\"";

    /// <summary>
    /// Reads a fixed node, a role or several nodes; <c>any</c> is not one, a plan names the node it drew.
    /// </summary>
    public static bool TryTarget(string text, out FaultTarget target)
    {
        if (FaultTarget.TryGroup(text, out target))
        {
            return true;
        }

        target = text switch
        {
            "leader" => FaultTarget.Leader,
            "follower" => FaultTarget.Follower,
            "all" => FaultTarget.All,
            _ => FaultTarget.Node(-1),
        };
        if (target.Kind != TargetKind.Node)
        {
            return true;
        }

        var digits = text.StartsWith('n') ? text.AsSpan(1) : text;
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
        {
            return false;
        }

        target = FaultTarget.Node(index);
        return true;
    }

    /// <summary>
    /// One fault as written; target is null for <c>any</c>. Throws <see cref="FaultPlanException"/>.
    /// </summary>
    internal static FaultWords Parse(string text)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        var at = text.IndexOf('@', StringComparison.Ordinal);
        if (colon < 0 || at < colon)
        {
            throw Bad(text, Form);
        }

        var kindText = text[..colon].Trim().ToLowerInvariant();
        var targetText = text[(colon + 1)..at].Trim().ToLowerInvariant();
        var words = text[(at + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var kind = FaultKinds.Find(kindText)
            ?? throw Bad(text, $"'{kindText}' is not {FaultKinds.AllNames}");
        FaultTarget? target = null;
        if (targetText is not ("any" or "one"))
        {
            target = TryTarget(targetText, out var known)
                ? known
                : throw Bad(text, $"'{targetText}' is not a node number, any, all, leader or follower"
                    + (kind.WordBetween is null ? "" : ", nor several nodes such as n0,n1|n2,n3,n4, halves, bridge or ring"));
        }

        var (timing, rest) = FaultTiming.Take(text, kind, words);
        var (lasts, amounts) = Options(text, kind, rest);
        return new FaultWords(kind, target, Duration(text, words[0]), lasts, amounts) { Timing = timing };
    }

    /// <summary>A fault as somebody would write it; read again it is the same.</summary>
    public static string Of(PlannedFault fault)
    {
        List<string> words = [$"{fault.Kind}:{fault.Target}@{DurationText.Format(fault.AtNanos)}"];
        if (fault.HealAtNanos - fault.AtNanos is { } lasts && !(fault.Kind.EndsAtOnce && lasts == 1))
        {
            words.Add("for " + DurationText.Format(lasts));
        }

        words.AddRange(fault.Asked.Length == 0 ? [] : [fault.Asked]);
        words.AddRange(fault.Phase == FaultPhase.Measured ? [] : ["in " + FaultPhases.NameOf(fault.Phase)]);
        words.AddRange(fault.IfPossible ? ["if possible"] : []);
        return string.Join(' ', words);
    }

    /// <summary>What follows the time: <c>for DURATION</c> and the kind's arguments, each once.</summary>
    private static (long? ForNanos, double[] Amounts) Options(string text, FaultKind kind, string[] words)
    {
        long? lasts = kind.EndsAtOnce ? 1 : null;
        var names = words.Skip(1).Where((_, i) => i % 2 == 0).ToList();
        var isBare = names.TrueForAll(name => name == "for");
        double[] amounts = [.. kind.Arguments.Select(a => isBare ? a.Alone ?? a.Default : a.Default)];
        if (words.Length % 2 == 0 || names.Distinct().Count() < names.Count)
        {
            throw Bad(text, Form);
        }

        for (var i = 1; i < words.Length; i += 2)
        {
            var place = kind.Arguments.ToList().FindIndex(a => a.Word == words[i]);
            if (words[i] == "for")
            {
                lasts = Duration(text, words[i + 1]);
            }
            else if (place >= 0)
            {
                amounts[place] = Amount(text, kind.Arguments[place], words[i + 1]);
            }
            else
            {
                throw Bad(text, WhoTakes(words[i]) ?? Form);
            }
        }

        return (lasts, amounts);
    }

    private static double Amount(string text, FaultArgument argument, string word) =>
        argument.Reads(word) is { } amount && amount >= argument.Min && amount <= argument.Max
            ? amount
            : throw Bad(text, $"'{word}' is not {argument.Is}{argument.Doubt(word)}");

    /// <summary>Which kinds take this word; null for none.</summary>
    private static string? WhoTakes(string word)
    {
        var takers = FaultKinds.All.Where(k => k.Arguments.Any(a => a.Word == word)).ToList();
        return takers.Count == 0 ? null : "only " + string.Join(", ", takers.Select(k =>
            $"a {k} takes \"{word} {k.Arguments.First(a => a.Word == word).Placeholder}\""));
    }

    internal static long Duration(string text, string word) =>
        DurationText.TryParseOrSeconds(word, out var nanos)
        ? nanos
        : throw Bad(text, $"'{word}' is not a duration such as 10s or 500ms");

    internal static FaultPlanException Bad(string text, string why) => new($"--fault \"{text}\": {why}");
}

/// <summary>One fault as a person wrote it; target null for <c>any</c>.</summary>
internal readonly record struct FaultWords(
    FaultKind Kind, FaultTarget? Target, long AtNanos, long? ForNanos, IReadOnlyList<double> Amounts)
{
    /// <summary>When it comes again, where in the run, and whether it must.</summary>
    public FaultTiming Timing { get; init; }
}
