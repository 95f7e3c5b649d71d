using System.Globalization;

namespace Testbed.Workloads.Properties;

/// <summary>Holds a workload's properties and parses them on demand, adding problems to <see cref="Errors"/>.</summary>
internal sealed class PropertyBag(string fileName)
{
    private readonly Dictionary<string, PropertyLine> _lines = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _resolved = new(StringComparer.Ordinal);
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);
    private readonly List<string> _withoutEffect = [];

    /// <summary>One line per error, giving the location, the problem and the fix.</summary>
    public List<string> Errors { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>The resolved value of every property that has been read.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Resolved => [.. _resolved];

    /// <summary>The resolved properties that differ from their default and have an effect.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Effective =>
        [.. _resolved.Where(property => _changed.Contains(property.Key))];

    /// <summary>Sets a property, replacing any earlier value.</summary>
    public void Set(in PropertyLine line) => _lines[line.Name] = line;

    public bool Has(string name) => _lines.ContainsKey(name);

    /// <summary>Returns the location where a property was set, or the file name if it was not set.</summary>
    public string Where(string name) => _lines.TryGetValue(name, out var line) ? line.Where : fileName;

    public void Error(string name, string text) => Errors.Add($"{Where(name)}: {text}");

    public void Warn(string name, string text) => Warnings.Add($"{Where(name)}: {text}");

    /// <summary>
    /// Records that the given properties have no effect, skipping those that have their default values.
    /// </summary>
    public void Unused(string why, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (_changed.Remove(name))
            {
                HasNoEffect(name, why);
            }
        }
    }

    /// <summary>Records that a property has no effect, without a warning.</summary>
    public void Ignore(string name) => _changed.Remove(name);

    /// <summary>Records that a property has no effect, with an optional reason or alternative.</summary>
    public void HasNoEffect(string name, string? why)
    {
        var text = why is null ? name : $"{name} ({why})";
        if (!_withoutEffect.Contains(text))
        {
            _withoutEffect.Add(text);
        }
    }

    /// <summary>Adds a single warning that lists all properties without effect.</summary>
    public void WarnOfWhatHasNoEffect()
    {
        if (_withoutEffect.Count > 0)
        {
            Warnings.Add($"{fileName}: "
                + (_withoutEffect.Count == 1 ? "this property has no effect: " : "these properties have no effect: ")
                + string.Join(", ", _withoutEffect));
        }
    }

    /// <summary>Reads an integer property and checks its range.</summary>
    public long Number(string name, long fallback, long min, long max)
    {
        var value = fallback;
        if (_lines.TryGetValue(name, out var line)
            && (!long.TryParse(
                line.Value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value)
                || value < min || value > max))
        {
            Error(name,
                $"{name} must be an integer from {Text(min)} to {Text(max)}; got '{line.Value}'");
            value = fallback;
        }

        Resolve(name, Text(value), value == fallback);
        return value;
    }

    /// <summary>
    /// Reads a floating-point property and checks its range. <paramref name="ofHundred"/> is the value of "100%": 1 for
    /// fractions, 100 for percentages, or 0 to reject the % sign.
    /// </summary>
    public double Real(
        string name, double fallback, double min, double max, string range, double ofHundred = 0)
    {
        var value = fallback;
        if (_lines.TryGetValue(name, out var line)
            && (!TryReal(line.Value, ofHundred, out value) || !(value >= min && value <= max)))
        {
            Error(name, $"{name} must be a number {range}; got '{line.Value}'");
            value = fallback;
        }

        Resolve(name, value.ToString("R", CultureInfo.InvariantCulture), value.Equals(fallback));
        return value;
    }

    private static bool TryReal(string text, double ofHundred, out double value)
    {
        var isPercent = ofHundred > 0 && text.EndsWith('%');
        var isRead = double.TryParse(
            isPercent ? text[..^1] : text, NumberStyles.Float, CultureInfo.InvariantCulture, out value);
        value = isPercent ? value * ofHundred / 100 : value;
        return isRead;
    }

    /// <summary>Reads a Boolean property, ignoring case.</summary>
    public bool Flag(string name, bool fallback)
    {
        var value = fallback;
        if (_lines.TryGetValue(name, out var line) && !bool.TryParse(line.Value, out value))
        {
            Error(name, $"{name} must be 'true' or 'false'; got '{line.Value}'");
            value = fallback;
        }

        Resolve(name, value ? "true" : "false", value == fallback);
        return value;
    }

    public int Word(string name, int fallback, string[] allowed)
    {
        var value = fallback;
        if (_lines.TryGetValue(name, out var line))
        {
            value = Array.IndexOf(allowed, line.Value);
            if (value < 0)
            {
                var nearest = PropertyNames.Nearest(line.Value, allowed);
                var hint = nearest is null ? "" : $" (did you mean '{nearest}'?)";
                var words = string.Join(", ", allowed);
                Error(name, $"{name} must be one of {words}; got '{line.Value}'{hint}");
                value = fallback;
            }
        }

        Resolve(name, allowed[value], value == fallback);
        return value;
    }

    public string Plain(string name, string fallback)
    {
        var value = _lines.TryGetValue(name, out var line) ? line.Value : fallback;
        Resolve(name, value, value == fallback);
        return value;
    }

    private void Resolve(string name, string value, bool isDefault)
    {
        _resolved[name] = value;
        if (!isDefault)
        {
            _changed.Add(name);
        }
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
