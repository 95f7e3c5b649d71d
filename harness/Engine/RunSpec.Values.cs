using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness;

// The values of options, each with its origin, in the order in which they were said.
public sealed partial record RunSpec
{
    internal RunSpec()
    {
    }

    internal static RunSpec Empty { get; } = new();

    /// <summary>A derived value stands behind the one that it hides.</summary>
    internal IReadOnlyList<FlagValue> Values { get; private init; } = [];

    /// <summary>What the user should know of how the options were read; one line each.</summary>
    internal IReadOnlyList<string> Notes { get; private init; } = [];

    /// <summary>The same without what was worked out.</summary>
    internal RunSpec Said => Where(value => value.Origin.Kind != OriginKind.Derived);

    /// <summary>What makes the run: no derived values, none of output, none of a command's own.</summary>
    internal RunSpec OfRun =>
        Said.Where(value => Flags.Find(value.Flag.Name) is { Section: not Flags.OfOutput });

    /// <summary>As a command line says it.</summary>
    internal IEnumerable<string> Arguments =>
        from value in Said.Values
        from text in value.Texts
        let name = value.Flag.Name
        from word in value.Value is true ? [name]
            : value.Value is false || text is "" or ['-' or '@', ..] ? [$"{name}={text}"] : new[] { name, text }
        select word;

    /// <summary>By option, where those were said that were not given directly.</summary>
    internal IReadOnlyDictionary<string, string> Places => Said.Values.Where(v => v.Origin.Places.Count > 0)
        .ToDictionary(value => value.Flag.Name, value => string.Join(", ", value.Origin.Places));

    /// <summary>The same in one line; null: there are none.</summary>
    internal string? PlacesLine => Places is { Count: > 0 } places ? string.Join("; ", places
        .GroupBy(option => option.Value, option => option.Key)
        .Select(place => $"{string.Join(", ", place)} from {place.Key}")) : null;

    /// <summary>Reads one source; throws <see cref="UsageException"/> with a line for each mistake.</summary>
    /// <param name="texts">What the source says.</param>
    /// <param name="directory">Where relative paths begin.</param>
    internal static RunSpec Read(IEnumerable<FlagText> texts, string directory)
    {
        var (spec, errors) = (Empty, new List<string>());
        foreach (var (flag, text, origin, name) in texts)
        {
            try
            {
                var value = new FlagValue(flag, flag.Read(text, directory, name), origin);
                spec = spec.With(spec.ValueOf(flag) is not { } before ? value
                    : flag.Form.IsRepeatable ? before.Join(value)
                    : throw new UsageException(before.Origin.Places.Count == 0 ? $"{flag.Name} is given twice"
                        : $"{flag.Name} is already set at {string.Join(", ", before.Origin.Places)}"));
            }
            catch (UsageException e)
            {
                errors.Add(Origin.Locate(origin.Places, e.Message));
            }
        }

        return errors.Count == 0 ? spec : throw new UsageException(string.Join('\n', errors));
    }

    internal bool Has(Flag flag) => ValueOf(flag) is not null;

    /// <summary>True for a value that is neither a command's default nor derived.</summary>
    internal bool IsSaid(Flag flag) => Said.OriginOf(flag) is { Kind: not OriginKind.Default };

    /// <summary>The same, and not by a variable: those are set for many commands at once.</summary>
    internal bool IsMeant(Flag flag) => IsSaid(flag) && Said.OriginOf(flag)!.Kind != OriginKind.Variable;

    /// <summary>
    /// False where a lower source is not even read: its value may name a file that is gone.
    /// </summary>
    internal bool Admits(Flag flag) => flag.Form.IsRepeatable || !Has(flag);

    internal Origin? OriginOf(Flag flag) => ValueOf(flag)?.Origin;

    internal object? Boxed(Flag flag) => ValueOf(flag)?.Value;

    /// <summary>The value, or else the default.</summary>
    internal T Get<T>(Flag<T> flag) => Boxed(flag) is T value ? value : flag.Default;

    /// <summary>The value, or else null.</summary>
    internal T? Find<T>(Flag<T> flag)
        where T : struct => Boxed(flag) as T?;

    /// <summary>The same with another value; null removes it.</summary>
    internal RunSpec With<T>(Flag<T> flag, T? value, Origin? origin = null) =>
        value is null ? Without(flag) : With(new FlagValue(flag, value, origin ?? Origin.Given));

    internal RunSpec With<T>(Flag<T> flag, T? value)
        where T : struct => value is { } one ? With(flag, one, null) : Without(flag);

    /// <summary>The same with a value that was worked out. What was said stays behind it.</summary>
    internal RunSpec Derive<T>(Flag<T> flag, T value) => this with
    {
        Values =
        [
            .. (IsSaid(flag) ? this : Without(flag)).Values,
            new FlagValue(flag, value!, new Origin(OriginKind.Derived)),
        ],
    };

    /// <summary>This spec with written faults in place of all options that schedule faults.</summary>
    internal RunSpec WithFaults(IReadOnlyList<string> faults) =>
        Without(Flags.Schedule).With(Flags.Fault, faults.Count > 0 ? faults : null);

    internal RunSpec WithNotes(IReadOnlyList<string> notes) => this with { Notes = notes };

    internal RunSpec Without(params Flag[] flags) =>
        Where(value => !flags.Any(f => f.Name == value.Flag.Name));

    internal RunSpec Where(Func<FlagValue, bool> keeps) => this with { Values = [.. Values.Where(keeps)] };

    /// <summary>The same values as the defaults of a command.</summary>
    internal RunSpec AsDefaults() =>
        this with { Values = [.. Values.Select(v => v with { Origin = new Origin(OriginKind.Default) })] };

    /// <summary>These values, and those of a lower source that they neither replace nor contradict.</summary>
    internal RunSpec Over(RunSpec lower)
    {
        lower = Overrides.Below(this, lower);
        return this with
        {
            Values =
            [
                .. lower.Values.Where(value => !Has(value.Flag)),
                .. Values.Select(value =>
                    value.Flag.AddsUp && lower.ValueOf(value.Flag) is { } below ? below.Join(value) : value),
            ],
            Notes =
            [
                .. Notes,
                .. from value in lower.Values
                   where value.Flag is { Form.IsRepeatable: true, AddsUp: false } && Has(value.Flag)
                   select Origin.Locate(
                       value.Origin.Places, $"{value.Flag.Name} is overridden: {string.Join(", ", value.Texts)}"),
            ],
        };
    }

    /// <summary>A refusal with the places of the options that it is about.</summary>
    internal UsageException Locate(UsageException refusal) => new(Origin.Locate(
        Said.Values.Where(value => refusal.About.Any(flag => flag.Name == value.Flag.Name))
            .SelectMany(value => value.Origin.Places),
        refusal.Message));

    private FlagValue? ValueOf(Flag flag) => Values.LastOrDefault(value => value.Flag.Name == flag.Name);

    private RunSpec With(FlagValue value)
    {
        var (at, others) =
            (Values.TakeWhile(v => v.Flag.Name != value.Flag.Name).Count(), Without(value.Flag));
        return this with { Values = [.. others.Values.Take(at), value, .. others.Values.Skip(at)] };
    }
}
