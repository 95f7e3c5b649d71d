using System.Globalization;
using System.Numerics;

namespace Testbed.Node;

/// <summary>Reports an invalid command line with a one-line message for the user.</summary>
internal sealed class NodeOptionsException(string message) : Exception(message)
{
    public static void ThrowIf(bool isWrong, string message)
    {
        if (isWrong)
        {
            throw new NodeOptionsException(message);
        }
    }
}

/// <summary>
/// Parses a command line, using the help text as the declaration of its options. A help line such as <c>--seed N</c>
/// declares an option with a value, and <c>--join</c> declares a flag. Throws <see cref="NodeOptionsException"/> for
/// invalid input.
/// </summary>
internal sealed class Arguments
{
    // Contains every declared option. The value is null if the option was not given.
    private readonly Dictionary<string, string?> _values;

    public Arguments(IReadOnlyList<string> args, string help)
    {
        var takesValue = help.Split('\n').Where(line => line.StartsWith("  --", StringComparison.Ordinal))
            .Select(line => line[2..].Split(' ')).ToDictionary(words => words[0], words => words[1].Length > 0);
        _values = takesValue.ToDictionary(option => option.Key, string? (_) => null);
        for (var i = 0; i < args.Count; i++)
        {
            var (name, value) = args[i].Split('=', 2) is [var before, var after] ? (before, after) : (args[i], null);
            NodeOptionsException.ThrowIf(
                !takesValue.TryGetValue(name, out var isValued) || (!isValued && value is not null),
                $"unknown option '{args[i]}': see --help");
            value ??= !isValued ? ""
                : ++i < args.Count ? args[i] : throw new NodeOptionsException($"{name} requires a value");
            NodeOptionsException.ThrowIf(Has(name), $"{name} was specified more than once");
            _values[name] = value;
        }
    }

    public string? this[string name] => _values[name];

    public bool Has(string name) => _values[name] is not null;

    public string Required(string name) =>
        this[name] is { Length: > 0 } value ? value : throw new NodeOptionsException($"{name} is required; see --help");

    /// <summary>
    /// Returns the option's value, which must be one of <c>words</c>. The option is required if <c>fallback</c> is
    /// null.
    /// </summary>
    public string OneOf(string name, string? fallback, params string[] words)
    {
        var value = fallback is null ? Required(name) : this[name] ?? fallback;
        return words.Contains(value)
            ? value : throw new NodeOptionsException($"{name} must be '{string.Join("' or '", words)}'; got '{value}'");
    }

    public T Number<T>(string name, T? fallback, T min, T max)
        where T : struct, IBinaryInteger<T> =>
        fallback is { } absent && !Has(name) ? absent
        : T.TryParse(this[name] ?? Required(name), NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            && value >= min && value <= max
            ? value : throw new NodeOptionsException($"{name} must be an integer from {min} to {max}; got '{this[name]}'");
}
