using System.Text;

namespace Testbed.Harness.Series.Hunting;

internal static class LogFile
{
    public const int MaxLineLength = 1 << 20;

    /// <summary>
    /// Reads the lines of a node's log. Very long lines are truncated, because they may not fit in memory.
    /// </summary>
    public static IEnumerable<string> Lines(string path)
    {
        using var reader = new StreamReader(path);
        var line = new StringBuilder();
        for (var next = reader.Read(); next >= 0; next = reader.Read())
        {
            if (next == '\n')
            {
                yield return line.ToString();
                line.Clear();
            }
            else if (next != '\r' && line.Length < MaxLineLength)
            {
                line.Append((char)next);
            }
        }

        if (line.Length > 0)
        {
            yield return line.ToString();
        }
    }
}
