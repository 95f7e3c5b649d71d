using System.Collections;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Options;

/// <summary>
/// Declares an option for the command line, help, config files, environment variables and manifests. Options are
/// identified by name, so a command can reuse one with a different help text.
/// </summary>
internal abstract record Flag(string Name, string Help) : INamedOption
{
    public const string VariablePrefix = "TESTBED_";

    public string? Alias { get; init; }

    /// <summary>The help section that lists the option.</summary>
    public string Section { get; init; } = "Options";

    /// <summary>
    /// True for a test-only option, which is omitted from the help and accepted only on the command line.
    /// </summary>
    public bool IsHidden { get; init; }

    /// <summary>True if values from all sources are combined. Otherwise the highest-priority source wins.</summary>
    public bool AddsUp { get; init; }

    /// <summary>The help text for a default that is not a single fixed value.</summary>
    public string? DefaultText { get; init; }

    /// <summary>Overrides the environment variable name that is derived from the option's name.</summary>
    public string? Variable { get; init; }

    public abstract ValueForm Form { get; }

    public IEnumerable<string> Names => Alias is null ? [Name] : [Name, Alias];

    public IEnumerable<string> Variables => Variable is not null ? [Variable] : Names
        .Where(name => name.StartsWith("--", StringComparison.Ordinal))
        .Select(name => VariablePrefix + name[2..].Replace('-', '_').ToUpperInvariant());

    protected abstract object? BoxedDefault { get; }

    /// <summary>Returns true if giving this value is the same as omitting the option.</summary>
    public abstract bool IsDefault(object value);

    /// <summary>
    /// Returns the help text followed by the default value. A command-specific default takes precedence.
    /// </summary>
    public string Describe(RunSpec? defaults = null) =>
        (Form.IsSwitch ? null : Text(defaults?.Boxed(this)) ?? DefaultText ?? Text(BoxedDefault)) is { } text
            ? $"{Help} [default: {text}]" : Help;

    /// <summary>Parses one value of the option. Throws <see cref="UsageException"/> if the value is invalid.</summary>
    /// <param name="directory">The base directory for relative paths.</param>
    public object Read(string text, string directory, string? name = null)
    {
        Redactor.LearnFrom(text, Name);
        try
        {
            return Form.ReadBoxed(text, directory);
        }
        catch (FormatException e)
        {
            // The library parses options before a run, and so before it has a filter.
            throw new UsageException($"{name ?? Name}: {Passwords.HideIn(e.Message, text)}", this);
        }
    }

    private string? Text(object? value) => value is null ? null : string.Join(',', Form.WriteBoxed(value));
}

internal sealed record Flag<T>(string Name, ValueForm<T> Typed, string Help) : Flag(Name, Help)
{
    /// <summary>The value used if the option is not set.</summary>
    public T Default { get; init; } = default!;

    public override ValueForm Form => Typed;

    protected override object? BoxedDefault =>
        Equals(Default, default(T)) || Default is IEnumerable and not string ? null : Default;

    // If only a text describes the default, as for --kill-at, then a zero is a choice like any other.
    public override bool IsDefault(object value) =>
        Equals(value, Default) && (DefaultText is null || BoxedDefault is not null);
}

/// <summary>The unparsed value of an option, with its origin.</summary>
internal sealed record FlagText(Flag Flag, string Text, Origin Origin, string? Name = null);

/// <summary>The value of an option in a <see cref="RunSpec"/>.</summary>
internal sealed record FlagValue(Flag Flag, object Value, Origin Origin)
{
    /// <summary>The value formatted as arguments, one for each occurrence of the option, without passwords.</summary>
    public IReadOnlyList<string> Texts =>
        [.. Flag.Form.WriteBoxed(Value).Select(text => Passwords.Hide(text, Flag.Name))];

    /// <summary>Appends a later value of the same repeatable option to this one.</summary>
    public FlagValue Join(FlagValue later) => new(
        Flag, Flag.Form.JoinBoxed(Value, later.Value),
        later.Origin with { Places = [.. Origin.Places.Union(later.Origin.Places)] });
}
