namespace Testbed.Results;

/// <summary>
/// Rewrites text on its way out of the process, so that the code which produces the text need not know of passwords.
/// A filter belongs to one command, or to one run of the library, and applies to all tasks that it starts.
/// </summary>
public abstract class OutputFilter
{
    private static readonly AsyncLocal<OutputFilter?> Ambient = new();

    /// <summary>The filter of the running command, or null if there is none.</summary>
    protected static OutputFilter? Current { get => Ambient.Value; set => Ambient.Value = value; }

    /// <summary>Returns the text as it may be printed or saved.</summary>
    public static string Apply(string text) => Current?.Redact(text) ?? text;

    /// <summary>
    /// Applies the filter, and replaces the control characters with which a name could send commands to a terminal.
    /// Line breaks and tabs stay.
    /// </summary>
    public static string ApplyToPlainText(string text)
    {
        text = Apply(text);
        return text.Any(IsCode) ? string.Concat(text.Select(c => IsCode(c) ? ' ' : c)) : text;

        static bool IsCode(char c) => char.IsControl(c) && c is not ('\n' or '\r' or '\t');
    }

    /// <summary>Writes a text file through the filter.</summary>
    public static void WriteFile(string path, string text) => File.WriteAllText(path, ApplyToPlainText(text));

    public abstract string Redact(string text);
}
