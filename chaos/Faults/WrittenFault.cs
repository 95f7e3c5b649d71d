using System.Globalization;

namespace Testbed.Faults;

/// <summary>
/// Parses the clauses after a fault's start time: the kind's arguments, <c>for TIME</c>, <c>every TIME</c>, <c>until
/// TIME</c>, <c>failover-wait TIME</c>, <c>in PHASE</c>, <c>if possible</c>, and <c>on EVENT</c> with <c>nth N</c>,
/// <c>after TIME</c> and <c>within TIME</c>. Throws <see cref="FaultPlanException"/> if they are invalid.
/// </summary>
internal sealed class WrittenFault
{
    // The minimum interval between repetitions of a fault. Most faults take longer than this to confirm.
    private const long ShortestNanos = 100_000_000;

    private readonly string _text;
    private readonly Queue<string> _words;
    private readonly Dictionary<FaultArgument, double> _amounts = [];
    private Corruption? _corruption;
    private string? _files;
    private long? _every;
    private long? _until;

    public WrittenFault(string text, FaultKind kind, FaultTarget target, IEnumerable<string> words)
    {
        _text = text;
        _words = new Queue<string>(words);
        var at = Duration();
        First = new PlannedFault
        {
            Id = 0, Kind = kind, Target = target, AtNanos = at, HealAtNanos = kind.EndsAtOnce ? at + 1 : null,
        };
        for (HashSet<string> seen = []; _words.TryDequeue(out var word);)
        {
            Require(seen.Add(word), FaultText.Form);
            Take(word);
        }

        Require(_until is null || _every is not null, "'until TIME' needs 'every TIME'; use 'for TIME' for a single fault");
        Require(First.FailoverWaitNanos <= FaultPlan.MaxFailoverWaitNanos, "'failover-wait' must be at most 1h");
        Require(
            First is { FailoverWaitNanos: 0 } or
            {
                Target.Kind: TargetKind.Leader, Phase: FaultPhase.Measured, HealAtNanos: not null,
                Kind: { TakesAway: true, EndsAtOnce: false },
            },
            "'failover-wait' needs a fault that makes the primary unavailable in the measured time, such as 'kill:primary@5s for 1s'");
        Require(target.Kind != TargetKind.Same || First.Trigger is not null,
            "the target 'same' needs an event; add one, such as 'on new-primary'");
        Require(target is { IsGroup: false, IsAgainstOthers: false } || !_amounts.ContainsKey(FaultKinds.NodeRate),
            "'node-rate' cannot be used with a group target; use 'rate' instead");
        First = First with
        {
            Amounts = [.. kind.Arguments.Select(argument => _amounts.GetValueOrDefault(
                argument, _amounts.Count == 0 ? argument.Alone ?? argument.Default : argument.Default))],
            Corruption = kind == FaultKinds.Corrupt ? (_corruption ?? new()) with { Files = _files } : null,
        };
    }

    public PlannedFault First { get; private set; }

    /// <summary>The targets that the fault's sites stand for, or null if it names no site.</summary>
    public IReadOnlyList<FaultTarget>? SiteTargets { get; init; }

    /// <summary>
    /// Returns one planned fault per occurrence. By default, a repeated fault lasts half of its interval. The last
    /// occurrence ends within its phase.
    /// </summary>
    public IEnumerable<PlannedFault> Series(FaultLimits limits)
    {
        var (at, length) = (First.AtNanos, FaultPhases.SpanOf(First.Phase, limits).Nanos);
        if (_every is not { } every)
        {
            return [First];
        }

        var heal = First.HealAtNanos ?? (at + (every / 2));
        Require(every >= ShortestNanos, $"the interval after 'every' must be at least {DurationText.Format(ShortestNanos)}");
        Require(heal - at < every || First.Target.Kind is not (TargetKind.Node or TargetKind.All),
            "the fault would repeat before it ends; make 'for' shorter than 'every'");
        Require(!(_until < heal), "the first occurrence would end after the 'until' time");

        // Limit the wait to one interval, or two occurrences could wait for the same event.
        var trigger = First.Trigger is { WithinNanos: null } open ? open with { WithinNanos = every } : First.Trigger;
        var room = Math.Min(length, _until ?? length) - heal;
        return Enumerable.Range(0, (int)Math.Clamp((room / every) + 1, 1, FaultPlan.MaxFaults + 1))
            .Select(i => First with
            {
                AtNanos = at + (i * every),
                HealAtNanos = heal + (i * every),
                Trigger = trigger,
                // The load and drain phases have no fixed duration, so they may end before a later occurrence.
                IfPossible = First.IfPossible || (i > 0 && FaultPhases.IsOpen(First.Phase)),
            });
    }

    /// <summary>Returns a message listing the kinds that accept the keyword, or null if no kind does.</summary>
    private static string? WhoTakes(string word)
    {
        var takers = FaultKinds.All.SelectMany(
            kind => kind.Arguments.Where(argument => argument.Word == word),
            (kind, argument) => $"{kind} ('{argument.With(argument.Placeholder)}')").ToList();
        return takers.Count == 0 ? null : $"'{word}' applies only to " + string.Join(", ", takers);
    }

    private void Take(string word)
    {
        switch (word)
        {
            case var _ when First.Kind.Arguments.FirstOrDefault(each => each.Word == word) is { } argument:
                var value = argument.IsSwitch ? "1" : Value();
                _amounts[argument] = argument.Reads(value) is { } amount
                    && amount >= argument.Min && amount <= argument.Max
                    ? amount : throw FaultText.Bad(_text, $"expected {argument.Is}; got '{value}'{argument.Doubt(value)}");
                break;
            case "bits" or "truncate" or "remove" or "older" or "files":
                TakeCorruption(word);
                break;
            case "for":
                First = First with { HealAtNanos = First.AtNanos + Duration() };
                break;
            case "every":
                _every = Duration();
                break;
            case "until":
                _until = Duration();
                break;
            case "failover-wait":
                First = First with { FailoverWaitNanos = Duration() };
                break;
            case "on":
                First = First with { Trigger = TakeEvent() };
                break;
            case "nth" or "after" or "within":
                First = First with { Trigger = TakeWaiting(word) };
                break;
            case "in":
                var name = Value();
                First = First with
                {
                    Phase = FaultPhases.Find(name.ToLowerInvariant())
                        ?? throw FaultText.Bad(_text, $"the phase must be 'load', 'warm-up' or 'drain'; got '{name}'"),
                };
                break;
            case "if" when Value() == "possible":
                First = First with { IfPossible = true };
                break;
            default:
                throw FaultText.Bad(_text, WhoTakes(word)
                    ?? (First.Kind == FaultKinds.Corrupt ? $"expected {Corruption.Forms}; got '{word}'" : FaultText.Form));
        }
    }

    private FaultTrigger TakeEvent()
    {
        Require(_words.TryDequeue(out var word), "'on' needs an event: " + EventKinds.Forms);
        var kind = EventKinds.Find(word!.ToLowerInvariant())
            ?? throw FaultText.Bad(_text, $"unknown event '{word}'; expected {EventKinds.Forms}");
        if (!kind.HasSubject())
        {
            return new FaultTrigger(kind);
        }

        var pattern = _words.TryDequeue(out var next) ? Unquoted(next) : "";
        Require(pattern.Length > 0, $"'{word}' needs an argument; the valid events are {EventKinds.Forms}");
        Require(!kind.IsOnFile() || pattern[0] != '/',
            $"'{word}' requires a file name or a path relative to the node's data directory, such as '*.wal'");
        return new FaultTrigger(kind, pattern);
    }

    private FaultTrigger TakeWaiting(string word)
    {
        var trigger = First.Trigger ?? throw FaultText.Bad(_text, $"'{word}' must follow 'on EVENT'");
        if (word == "after")
        {
            return trigger with { AfterNanos = Duration() };
        }

        if (word == "within")
        {
            return trigger with { WithinNanos = Duration() };
        }

        var value = Value();
        var isNumber = int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var nth);
        Require(isNumber && nth is >= 1 and <= FaultTrigger.MaxNth,
            FormattableString.Invariant($"'nth' must be a number from 1 to {FaultTrigger.MaxNth}; got '{value}'"));
        return trigger with { Nth = nth };
    }

    private static string Unquoted(string word) =>
        word is ['\'', .., '\''] or ['"', .., '"'] ? word[1..^1] : word;

    private void TakeCorruption(string word)
    {
        Require(First.Kind == FaultKinds.Corrupt, $"'{word}' applies only to '{FaultKinds.Corrupt}' faults");
        if (word == "files")
        {
            _files = Value().Trim('\'', '"');
            Require(_files is not ("" or ['/', ..]) && !_files.Split('/').Contains(".."),
                "'files' requires a pattern within the node's data directory, such as '*.wal'");
            return;
        }

        Require(_corruption is null, "specify only " + Corruption.Forms);
        var hasValue = word == "older" ? _words.TryPeek(out var next) && !char.IsLetter(next[0]) : word != "remove";
        var value = hasValue ? Value() : null;
        _corruption = Corruption.Read(word, value, out var expected)
            ?? throw FaultText.Bad(_text, $"expected {expected}; got '{value}'");
    }

    private string Value() => _words.TryDequeue(out var word) ? word : throw FaultText.Bad(_text, FaultText.Form);

    private long Duration() => Value() is var word && DurationText.TryParseOrSeconds(word, out var nanos)
        ? nanos : throw FaultText.Bad(_text, $"invalid duration '{word}'; use a value such as 10s or 500ms");

    private void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw FaultText.Bad(_text, otherwise);
        }
    }
}
