using System.Text;
using System.Text.RegularExpressions;

namespace Testbed.Workloads.Properties;

/// <summary>A property's source location, name and unparsed value.</summary>
internal readonly record struct PropertyLine(string Where, string Name, string Value);

/// <summary>
/// Reads the format of java.util.Properties, which YCSB's workload files are written in: <c>name=value</c>,
/// <c>name: value</c> or <c>name value</c>; <c>#</c> and <c>!</c> begin comment lines; a backslash at the end
/// of a line continues it; <c>\t \n \r \f \uXXXX</c> and escaped separators. A name alone has an empty value.
/// </summary>
internal static partial class PropertyFile
{
    /// <summary>
    /// Returns the properties in file order. Invalid lines are reported in <paramref name="errors"/>.
    /// </summary>
    public static List<PropertyLine> Read(WorkloadFile file, List<string> errors)
    {
        var properties = new List<PropertyLine>();
        var lines = file.Text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n').Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            var number = i + 1;
            var line = lines[i].TrimStart(' ', '\t', '\f', '\uFEFF');
            if (line.Length == 0 || line[0] is '#' or '!')
            {
                continue;
            }

            var logical = new StringBuilder(line);
            while (EndsInContinuation(logical) && i + 1 < lines.Length)
            {
                logical.Length--;
                logical.Append(lines[++i].TrimStart(' ', '\t', '\f'));
            }

            var where = FormattableString.Invariant($"{file.Name}:{number}");
            ReadLogical(logical.ToString(), where, properties, errors);
        }

        return properties;
    }

    public static List<PropertyLine> ReadOverrides(IReadOnlyList<string> overrides, List<string> errors)
    {
        var properties = new List<PropertyLine>();
        foreach (var text in overrides)
        {
            var equals = text.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0 || text[..equals].Trim().Length == 0)
            {
                errors.Add($"-p {text}: invalid property; expected '-p name=value'");
                continue;
            }

            properties.Add(
                new PropertyLine($"-p {text}", text[..equals].Trim(), text[(equals + 1)..].Trim()));
        }

        return properties;
    }

    private static bool EndsInContinuation(StringBuilder line)
    {
        var backslashes = 0;
        while (backslashes < line.Length && line[line.Length - 1 - backslashes] == '\\')
        {
            backslashes++;
        }

        return backslashes % 2 == 1;
    }

    private static void ReadLogical(
        string line, string where, List<PropertyLine> properties, List<string> errors)
    {
        var parts = Property().Match(line).Groups;
        if (Escape().Matches(line).Any(escape => escape.Value == @"\u"))
        {
            // Quote only the name, because the value may be a password.
            errors.Add(
                $"{where}: invalid Unicode escape in '{Shorten(parts["name"].Value)}'; expected four hexadecimal "
                + "digits after \\u");
            return;
        }

        var name = Unescape(parts["name"].Value);
        if (name.Length == 0)
        {
            errors.Add($"{where}: missing property name in '{Shorten(line)}'; expected 'name=value'");
            return;
        }

        properties.Add(new PropertyLine(where, name, Unescape(parts["value"].Value.Trim())));
    }

    private static string Unescape(string text) => Escape().Replace(text, escape => escape.Value[1] switch
    {
        'u' or 't' or 'n' or 'r' or 'f' => Regex.Unescape(escape.Value),
        _ => escape.Value[1..],
    });

    [GeneratedRegex(@"\\(u[0-9a-fA-F]{4}|.)")]
    private static partial Regex Escape();

    [GeneratedRegex(@"^(?<name>(\\.?|[^\\=: \t\f])*)[ \t\f]*[=:]?(?<value>.*)")]
    private static partial Regex Property();

    private static string Shorten(string line) => line.Length <= 60 ? line : line[..57] + "...";
}
