using System.Text.RegularExpressions;

namespace Testbed.Reports;

/// <summary>Writes a word so that a shell reads it as one, whatever it holds.</summary>
public static partial class ShellWord
{
    /// <summary>Whether commands are written for cmd. Unit tests turn it off for their snapshots.</summary>
    internal static bool IsForCmd { get; set; } = OperatingSystem.IsWindows();

    /// <summary>The word for this machine's shell: as it is where that is safe, otherwise in quotes.</summary>
    public static string Quote(string word) => IsForCmd ? ForCmd(word) : ForPosix(word);

    /// <summary>What stands before a command to give it an environment variable.</summary>
    public static string Assignment(string name, string value) =>
        IsForCmd ? $"set {CmdOperator().Replace(Visible($"{name}={value}"), "^$0")}&&" : $"{name}={ForPosix(value)}";

    public static string ForPosix(string word)
    {
        if (IsPlain(word, "-_=./:,+@%"))
        {
            return word;
        }

        // A line break or tab in plain quotes would be lost with the line it stands on.
        return word.Any(char.IsControl)
            ? "$'" + Visible(string.Concat(word.Select(c => c is '\'' or '\\' ? $"\\{c}" : $"{c}"))) + "'"
            : "'" + word.Replace("'", "'\\''", StringComparison.Ordinal) + "'";
    }

    /// <summary>Control characters cannot be typed in cmd, so they are only shown.</summary>
    public static string ForCmd(string word)
    {
        if (IsPlain(word, @"-_=./:,+@\"))
        {
            return word;
        }

        // cmd expands %NAME% within quotes too, and takes a caret as an escape only outside of them.
        return string.Join("^%", Visible(word).Split('%').Select(WindowsArgument));
    }

    /// <summary>
    /// The word as the C runtime of Windows reads it. A doubled quote, unlike one behind a backslash, does not end
    /// the quoted text for cmd either.
    /// </summary>
    public static string WindowsArgument(string word) =>
        '"' + BackslashesBeforeQuote().Replace(word, "$0$0").Replace("\"", "\"\"", StringComparison.Ordinal) + '"';

    private static bool IsPlain(string word, string safe) =>
        word.Length > 0 && word[0] != '=' && word.All(c => char.IsAsciiLetterOrDigit(c) || safe.Contains(c));

    private static string Visible(string word) =>
        string.Concat(word.Select(c => char.IsControl(c) ? $"\\u{(int)c:x4}" : $"{c}"));

    [GeneratedRegex("""\\+(?="|\z)""")]
    private static partial Regex BackslashesBeforeQuote();

    [GeneratedRegex("""[&|<>()^%"]""")]
    private static partial Regex CmdOperator();
}
