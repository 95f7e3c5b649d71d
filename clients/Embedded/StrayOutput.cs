using System.Text;
using Testbed.Clients.Exec;

namespace Testbed.Clients.Embedded;

/// <summary>The lines that are no answers, over all lives of an embedded store's program. From any thread.</summary>
public sealed class StrayOutput(Func<string, string> redact)
{
    private const int MaxLoggedLines = 100;

    private long _count;
    private volatile string? _first;

    /// <summary>For the summary; null while there was no such line.</summary>
    public string? Warning => _first is null ? null : FormattableString.Invariant(
        $"WARNING: stray standard output can spoil answers, which then time out (lines: {Interlocked.Read(ref _count):N0}): {_first}");

    /// <summary>Returns a line for the node's log, or null if that has had enough of them.</summary>
    internal string? Add(ReadOnlySpan<byte> line)
    {
        if (line.Trim(" \t\r\n"u8).IsEmpty || Interlocked.Increment(ref _count) > MaxLoggedLines)
        {
            return null;
        }

        var shown = LastWords.Plain(redact(Encoding.UTF8.GetString(line)));
        var complaint = $"the program wrote '{shown}', which is no answer; {ExecMistakes.OfLine(line)}";
        _first ??= complaint;
        return complaint;
    }
}
