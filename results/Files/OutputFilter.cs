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

    /// <summary>Writes a text file through the filter.</summary>
    public static void WriteFile(string path, string text) => File.WriteAllText(path, Apply(text));

    public abstract string Redact(string text);
}
