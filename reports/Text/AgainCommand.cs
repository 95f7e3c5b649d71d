using System.Globalization;
using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Builds the command that repeats a run, both for display and for <c>harness rerun</c>.</summary>
public static class AgainCommand
{
    private static readonly (string Option, string Resolved)[] Paths =
    [
        ("--workload", "workload"), ("--node-program", "node_program"), ("--system", "system_file"),
        ("--strategy", "system_file"), ("--results", "results"),
        ("--limits", "limits_file"), ("--upgrade-from", "node_program"), ("--upgrade-to", "upgrade_to"),
        ("--certificates", "certificates"), ("--app", "app_file"),
    ];

    /// <summary>Returns the shell-quoted command, prefixed with the variables that the run depends on.</summary>
    public static string Of(Manifest manifest)
    {
        return string.Join(' ',
            manifest.Environment.OrderBy(v => v.Key, StringComparer.Ordinal)
                .Select(v => IsHidden(v) ? $"{v.Key}=\"${v.Key}\"" : ShellWord.Assignment(v.Key, v.Value))
                .Append("harness").Concat(Arguments(manifest).Select(ShellWord.Quote)));
    }

    /// <summary>Returns the run's arguments with the seed pinned and file paths made absolute.</summary>
    public static IReadOnlyList<string> Arguments(Manifest manifest)
    {
        List<string> arguments = [.. manifest.Arguments ?? manifest.Argv];
        foreach ((string option, string resolved) in Paths)
        {
            if (manifest.Options.GetValueOrDefault(resolved) is { } path && Path.IsPathRooted(path))
            {
                Replace(arguments, option, path);
            }
        }

        if (!arguments.Any(a => ShellWord.IsOption(a, "--seed")))
        {
            arguments.Add("--seed");
            arguments.Add(manifest.Seed.ToString(CultureInfo.InvariantCulture));
        }

        return arguments;
    }

    /// <summary>Returns true if the value is not recorded, and a shell can refer to the variable by its name.</summary>
    private static bool IsHidden(KeyValuePair<string, string> variable) =>
        Fingerprint.Is(variable.Value) && variable.Key.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    private static void Replace(List<string> words, string option, string value)
    {
        for (int i = 0; i < words.Count; i++)
        {
            if (words[i] == option && i + 1 < words.Count)
            {
                words[++i] = value;
            }
            else if (ShellWord.IsOption(words[i], option))
            {
                words[i] = $"{option}={value}";
            }
        }
    }
}
