using System.Text.RegularExpressions;

namespace Testbed.Evaluation;

/// <summary>Quotes arbitrary text so that a shell reads it as a single argument.</summary>
public static partial class ShellWord
{
    /// <summary>
    /// True if commands are quoted for cmd.exe. Unit tests set it to false so that snapshots are the same on all
    /// platforms.
    /// </summary>
    internal static bool IsForCmd { get; set; } = OperatingSystem.IsWindows();

    /// <summary>Returns true if the argument is the given option, with or without an attached value.</summary>
    public static bool IsOption(string word, string option) =>
        word == option || (word.StartsWith(option, StringComparison.Ordinal) && word[option.Length] is '=' or ':');

    /// <summary>Quotes an argument for this machine's shell, unless it is safe without quotes.</summary>
    public static string Quote(string word) => IsForCmd ? ForCmd(word) : ForPosix(word);

    /// <summary>Returns the command prefix that sets an environment variable.</summary>
    public static string Assignment(string name, string value) =>
        IsForCmd ? $"set {CmdOperator().Replace(Visible($"{name}={value}"), "^$0")}&&" : $"{name}={ForPosix(value)}";

    public static string ForPosix(string word)
    {
        if (IsPlain(word, "-_=./:,+@%"))
        {
            return word;
        }

        // Escape line breaks and tabs, because the command is printed on a single line.
        return word.Any(char.IsControl)
            ? "$'" + Visible(string.Concat(word.Select(c => c is '\'' or '\\' ? $"\\{c}" : $"{c}"))) + "'"
            : "'" + word.Replace("'", "'\\''", StringComparison.Ordinal) + "'";
    }

    /// <summary>
    /// Quotes an argument for cmd. Control characters cannot be typed in cmd, so their escapes are for display only.
    /// </summary>
    public static string ForCmd(string word)
    {
        if (IsPlain(word, @"-_=./:,+@\"))
        {
            return word;
        }

        // cmd expands %NAME% even inside quotes, and treats a caret as an escape only outside them.
        return string.Join("^%", Visible(word).Split('%').Select(WindowsArgument));
    }

    /// <summary>
    /// Quotes an argument for the Windows C runtime. Embedded quotes are doubled, because cmd would treat a
    /// backslash-escaped quote as the end of the quoted text.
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
