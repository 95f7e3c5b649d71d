namespace Testbed.Harness.Options;

/// <summary>Parses and formats option values of one type. Formatted values round-trip.</summary>
internal abstract record ValueForm(string Placeholder)
{
    /// <summary>The candidates for shell completion.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>True if the option needs no value on the command line.</summary>
    public abstract bool IsSwitch { get; }

    public abstract bool IsRepeatable { get; }

    public abstract object ReadBoxed(string text, string directory);

    public abstract IEnumerable<string> WriteBoxed(object value);

    public abstract object JoinBoxed(object first, object second);
}

/// <param name="Read">Parses a string, given the base directory for relative paths. Throws a one-line
/// <see cref="FormatException"/> that describes the expected format.</param>
/// <param name="Write">Formats a value as one string per occurrence of the option.</param>
internal sealed record ValueForm<T>(
    string Placeholder, Func<string, string, T> Read, Func<T, IEnumerable<string>> Write)
    : ValueForm(Placeholder)
{
    /// <summary>Merges two values of a repeatable option. Null if the option is not repeatable.</summary>
    public Func<T, T, T>? Join { get; init; }

    public override bool IsSwitch => typeof(T) == typeof(bool);

    public override bool IsRepeatable => Join is not null;

    public override object ReadBoxed(string text, string directory) => Read(text, directory)!;

    public override IEnumerable<string> WriteBoxed(object value) => Write((T)value);

    public override object JoinBoxed(object first, object second) => Join!((T)first, (T)second)!;

    /// <summary>Returns a parser and formatter for an option of this type that may be repeated.</summary>
    public ValueForm<IReadOnlyList<T>> Many() =>
        new(Placeholder, (text, directory) => [Read(text, directory)], values => values.SelectMany(Write))
        {
            Join = (first, second) => [.. first, .. second],
        };

    /// <summary>Returns a parser and formatter for a comma-separated list of values of this type.</summary>
    public ValueForm<IReadOnlyList<T>> List(string placeholder) => new(
        placeholder,
        (text, directory) =>
            [.. text.Split(',', StringSplitOptions.TrimEntries).Select(one => Read(one, directory))],
        values => [string.Join(',', values.SelectMany(Write))]);
}
