using Testbed.Harness.Options;

namespace Testbed.Harness;

// Stores the option values with their origins, in the order in which they were specified.
public sealed partial record RunSpec
{
    internal RunSpec()
    {
    }

    internal static RunSpec Empty { get; } = new();

    /// <summary>All values. A derived value comes after the value that it overrides.</summary>
    internal IReadOnlyList<FlagValue> Values { get; private init; } = [];

    /// <summary>One-line messages that tell the user how the options were interpreted.</summary>
    internal IReadOnlyList<string> Notes { get; private init; } = [];

    /// <summary>The store or login that was found in the user's containers, or null.</summary>
    internal FoundStore? Found { get; init; }

    /// <summary>This spec without derived values.</summary>
    internal RunSpec Said => Where(value => value.Origin.Kind != OriginKind.Derived);

    /// <summary>
    /// The options that define the run, excluding derived values, output options and command-specific options.
    /// </summary>
    internal RunSpec OfRun =>
        Said.Where(value => Flags.Find(value.Flag.Name) is { Section: not Flags.OfOutput });

    /// <summary>The spec as command-line arguments.</summary>
    internal IEnumerable<string> Arguments =>
        from value in Said.Values
        from text in value.Texts
        let name = value.Value is Stores.SystemDescription ? value.Flag.Alias ?? value.Flag.Name : value.Flag.Name
        from word in value.Value is true ? [name]
            : value.Value is false || text is "" or ['-' or '@', ..] ? [$"{name}={text}"] : new[] { name, text }
        select word;

    /// <summary>The source location of each option that came from a file, a variable or an earlier run.</summary>
    internal IReadOnlyDictionary<string, string> Places => Said.Values.Where(v => v.Origin.Places.Count > 0)
        .ToDictionary(value => value.Flag.Name, value => string.Join(", ", value.Origin.Places));

    /// <summary>The source locations formatted as one line, or null if there are none.</summary>
    internal string? PlacesLine => Places is { Count: > 0 } places ? string.Join("; ", places
        .GroupBy(option => option.Value, option => option.Key)
        .Select(place => $"{string.Join(", ", place)} from {place.Key}")) : null;

    /// <summary>
    /// Parses the options from one source, such as a config file. Throws <see cref="UsageException"/> with one line per
    /// error.
    /// </summary>
    /// <param name="texts">The unparsed option values.</param>
    /// <param name="directory">The base directory for relative paths.</param>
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

    /// <summary>Returns true if the user set the option, as opposed to a command default or a derived value.</summary>
    internal bool IsExplicit(Flag flag) => Said.OriginOf(flag) is { Kind: not OriginKind.Default };

    /// <summary>
    /// Returns true if the option was set explicitly, other than by an environment variable. Variables apply to many
    /// commands and may not be intended for this one.
    /// </summary>
    internal bool IsMeant(Flag flag) => IsExplicit(flag) && Said.OriginOf(flag)!.Kind != OriginKind.Variable;

    /// <summary>
    /// Returns false if this spec overrides the option. A lower-priority value is then not even parsed, since it may
    /// refer to a file that no longer exists.
    /// </summary>
    internal bool Admits(Flag flag) => flag.Form.IsRepeatable || !Has(flag);

    internal Origin? OriginOf(Flag flag) => ValueOf(flag)?.Origin;

    internal object? Boxed(Flag flag) => ValueOf(flag)?.Value;

    /// <summary>Returns the option's value, or its default if it is not set.</summary>
    internal T Get<T>(Flag<T> flag) => Boxed(flag) is T value ? value : flag.Default;

    /// <summary>Returns the option's value, or null if it is not set.</summary>
    internal T? Find<T>(Flag<T> flag)
        where T : struct => Boxed(flag) as T?;

    /// <summary>Returns a copy with the option set to the value. A null value removes the option.</summary>
    internal RunSpec With<T>(Flag<T> flag, T? value, Origin? origin = null) =>
        value is null ? Without(flag) : With(new FlagValue(flag, value, origin ?? Origin.Given));

    internal RunSpec With<T>(Flag<T> flag, T? value)
        where T : struct => value is { } one ? With(flag, one, null) : Without(flag);

    /// <summary>Returns a copy with a derived value, which shadows any explicit value without removing it.</summary>
    internal RunSpec Derive<T>(Flag<T> flag, T value) => this with
    {
        Values =
        [
            .. (IsExplicit(flag) ? this : Without(flag)).Values,
            new FlagValue(flag, value!, new Origin(OriginKind.Derived)),
        ],
    };

    /// <summary>Returns a copy in which the given faults replace all fault-scheduling options.</summary>
    internal RunSpec WithFaults(IReadOnlyList<string> faults) =>
        Without(Flags.Schedule).With(Flags.Fault, faults.Count > 0 ? faults : null);

    internal RunSpec WithNotes(IReadOnlyList<string> notes) => this with { Notes = notes };

    internal RunSpec Without(params Flag[] flags) =>
        Where(value => !flags.Any(f => f.Name == value.Flag.Name));

    internal RunSpec Where(Func<FlagValue, bool> keeps) => this with { Values = [.. Values.Where(keeps)] };

    /// <summary>Returns a copy with all values marked as command defaults.</summary>
    internal RunSpec AsDefaults() =>
        this with { Values = [.. Values.Select(v => v with { Origin = new Origin(OriginKind.Default) })] };

    /// <summary>
    /// Merges this spec over a lower-priority one, dropping values that are overridden or in conflict.
    /// </summary>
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

    /// <summary>Prefixes a usage error with the source locations of the options involved.</summary>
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
