using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Faults;

/// <summary>
/// Parses and formats the <c>--fault</c> syntax: <c>KIND:TARGET@AT [for DURATION] [WORD NUMBER]</c>, such as
/// <c>pause:primary@10s for 5s</c>. KIND is one of <see cref="FaultKinds"/>. TARGET is a node (<c>2</c> or <c>n2</c>),
/// any, all, primary or replica. AT is relative to the start of the measurement phase. Without a duration, a fault
/// lasts until the phase ends, except for instantaneous faults such as a restart. <see cref="WrittenFault"/> parses the
/// remaining clauses.
/// </summary>
public static partial class FaultText
{
    internal const string Form = "expected KIND:TARGET@AT [for DURATION], such as \"pause:primary@10s for 5s\"";

    /// <summary>
    /// Parses a node, a role or a group. Rejects <c>any</c>, because a compiled plan names a specific node instead.
    /// </summary>
    public static bool TryTarget(string text, out FaultTarget target)
    {
        if (FaultTarget.TryGroup(text, out target))
        {
            return true;
        }

        if (text.EndsWith(FaultTarget.AgainstOthers, StringComparison.Ordinal))
        {
            var isRole = TryTarget(text[..^FaultTarget.AgainstOthers.Length], out var role)
                && role.Kind is TargetKind.Leader or TargetKind.Follower or TargetKind.Same && !role.IsAgainstOthers;
            target = role with { IsAgainstOthers = true };
            return isRole;
        }

        target = UsualSpelling(text) switch
        {
            "same" => FaultTarget.Same,
            "primary" => FaultTarget.Leader,
            "replica" => FaultTarget.Follower,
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

    /// <summary>Parses a fault. Throws <see cref="FaultPlanException"/> if the text is invalid.</summary>
    internal static WrittenFault Parse(string text, IReadOnlyList<FaultKind>? described = null, SiteMap? sites = null)
    {
        described ??= [];
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        var at = text.IndexOf('@', StringComparison.Ordinal);
        if (colon < 0 || at < colon)
        {
            throw Bad(text, Form);
        }

        var kindText = text[..colon].Trim().ToLowerInvariant();
        var targetText = text[(colon + 1)..at].Trim().ToLowerInvariant();
        var kind = described.FirstOrDefault(each => each.Name == kindText) ?? FaultKinds.Find(kindText)
            ?? throw Bad(text, $"unknown fault '{kindText}'; expected "
                + string.Concat(described.Where(own => FaultKinds.Find(own.Name) is null).Select(own => $"{own}, "))
                + FaultKinds.AllNames);
        var words = Word().Matches(text[(at + 1)..]).Select(word => word.Value);
        if (AtSites(text, targetText, kind, sites) is { } atSites)
        {
            return new WrittenFault(text, kind, atSites[0], words) { SiteTargets = atSites };
        }

        var target = FaultTarget.Any;
        if (targetText is not ("any" or "one"))
        {
            target = TryTarget(targetText, out var known)
                ? known
                : throw Bad(text, $"invalid target '{targetText}'; expected a node number, 'any', 'all', 'primary', 'replica' or 'same'"
                    + (kind.WordBetween is null ? "" : ", or a group such as 'n0,n1|n2,n3,n4', 'primary|others', 'halves', 'bridge' or 'ring'"));
        }

        return new WrittenFault(text, kind, target, words);
    }

    /// <summary>Formats a fault in <c>--fault</c> syntax. Parsing the result gives the same fault.</summary>
    public static string Of(PlannedFault fault)
    {
        List<string> words = [$"{fault.Kind}:{fault.Target.Word}@{DurationText.Format(fault.AtNanos)}"];
        words.AddRange(fault.Trigger is { } trigger ? [trigger.ToString()] : []);
        if (fault.HealAtNanos - fault.AtNanos is { } lasts && !(fault.Kind.EndsAtOnce && lasts == 1))
        {
            words.Add("for " + DurationText.Format(lasts));
        }

        if (fault.FailoverWaitNanos > 0)
        {
            words.Add("failover-wait " + DurationText.Format(fault.FailoverWaitNanos));
        }

        words.AddRange(fault.Asked.Length == 0 ? [] : [fault.Asked]);
        words.AddRange(fault.Phase == FaultPhase.Measured ? [] : ["in " + FaultPhases.NameOf(fault.Phase)]);
        words.AddRange(fault.IfPossible ? ["if possible"] : []);
        return string.Join(' ', words);
    }

    /// <summary>Translates Raft's words for the roles, which result files use and users may type.</summary>
    public static string UsualSpelling(string word) => word switch
    {
        "leader" => "primary",
        "follower" => "replica",
        EventKinds.StoredNewLeader => "new-primary",
        _ => word,
    };

    internal static FaultPlanException Bad(string text, string why) => new($"--fault \"{text}\": {why}");

    private static IReadOnlyList<FaultTarget>? AtSites(string text, string target, FaultKind kind, SiteMap? sites)
    {
        try
        {
            return SiteTargets.Resolve(target, kind, sites);
        }
        catch (FormatException e)
        {
            throw Bad(text, e.Message);
        }
    }

    // The shell does not remove quotes inside the fault's text, so they are handled here.
    [GeneratedRegex("""'[^']*'(?!\S)|"[^"]*"(?!\S)|\S+""")]
    private static partial Regex Word();
}
