using System.Collections.Immutable;

namespace Testbed.Harness.Stores;

/// <summary>
/// The values given for system-specific options. Most code passes them along without interpreting them.
/// </summary>
internal sealed record SystemSettings
{
    private readonly ImmutableSortedDictionary<string, string> _said;

    private SystemSettings(ImmutableSortedDictionary<string, string> said) => _said = said;

    public static SystemSettings None { get; } =
        new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    /// <summary>Gets an option's effective value: the given value or else the default.</summary>
    public string? this[SystemOption option] => Said(option) ?? option.Default;

    /// <summary>Returns the value given for an option, or null if none was given.</summary>
    public string? Said(SystemOption option) => _said.GetValueOrDefault(option.Key);

    /// <summary>Returns a copy with the option set. A null value leaves it unchanged.</summary>
    public SystemSettings With(SystemOption option, string? value) =>
        value is null ? this : new SystemSettings(_said.SetItem(option.Key, value));

    /// <summary>Returns a copy in which the values in <c>others</c> take precedence.</summary>
    public SystemSettings With(SystemSettings others) => new(_said.SetItems(others._said));

    public bool Equals(SystemSettings? other) => other is not null && _said.SequenceEqual(other._said);

    public override int GetHashCode() => _said.Count;

    public override string ToString() => string.Join(", ", _said.Select(s => $"{s.Key} {s.Value}"));
}
