using System.Text;
using Testbed.Clients.Exec;

namespace Testbed.Clients.Embedded;

/// <summary>Tracks the output lines of an embedded store that are not replies, across restarts. Thread-safe.</summary>
public sealed class StrayOutput(Func<string, string> redact)
{
    private const int MaxLoggedLines = 100;

    private long _count;
    private volatile string? _first;

    /// <summary>A warning for the run's summary, or null if there was no stray output.</summary>
    public string? Warning => _first is null ? null : FormattableString.Invariant(
        $"WARNING: stray standard output can corrupt replies and cause timeouts (lines: {Interlocked.Read(ref _count):N0}): {_first}");

    /// <summary>
    /// Counts a stray line and returns a message for the node's log. Returns null if the line is blank or the log limit
    /// is reached.
    /// </summary>
    internal string? Add(ReadOnlySpan<byte> line)
    {
        if (line.Trim(" \t\r\n"u8).IsEmpty || Interlocked.Increment(ref _count) > MaxLoggedLines)
        {
            return null;
        }

        var shown = LastWords.Plain(redact(Encoding.UTF8.GetString(line)));
        var complaint = $"the program wrote '{shown}', which is not a reply; {ExecMistakes.OfLine(line)}";
        _first ??= complaint;
        return complaint;
    }
}
