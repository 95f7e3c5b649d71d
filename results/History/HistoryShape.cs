namespace Testbed.Results;

internal enum HistoryShape
{
    JsonLines,

    /// <summary>JSON objects in an array, or over several lines.</summary>
    Json,

    /// <summary>Maps in EDN, as Jepsen and Knossos write them.</summary>
    Edn,

    /// <summary>Lines of Jepsen's log, or of its history.txt.</summary>
    JepsenLog,
}

/// <summary>Detects the format of a history from its first bytes.</summary>
internal static class HistoryShapes
{
    public static string Name(HistoryShape shape) => shape switch
    {
        HistoryShape.JsonLines => "JSON lines",
        HistoryShape.Json => "JSON",
        HistoryShape.Edn => "EDN",
        _ => "a Jepsen log",
    };

    /// <summary>Returns the format, or null if it cannot be determined from this text.</summary>
    public static HistoryShape? Of(ReadOnlySpan<byte> text)
    {
        var rest = Significant(text);
        if (rest.IsEmpty)
        {
            return HistoryShape.JsonLines;
        }

        var isList = rest[0] is (byte)'[' or (byte)'(';
        var first = isList ? Significant(rest[1..]) : rest;

        // A log may look like a list or a tag if it starts with a bracketed timestamp, a prompt or a comment.
        var isEdnOrJson = first is [(byte)'{', ..] or [(byte)'#', not ((byte)' ' or (byte)'#'), ..];
        if (!isEdnOrJson && JepsenLog.HasEvent(rest))
        {
            return HistoryShape.JepsenLog;
        }

        if (first is [(byte)'#' or (byte)'(', ..] || rest[0] == (byte)'(')
        {
            return HistoryShape.Edn;
        }

        if (first is [(byte)'{', ..])
        {
            return Significant(first[1..]) is [(byte)':', ..] ? HistoryShape.Edn
                : isList || !EndsOnItsLine(rest) ? HistoryShape.Json
                : HistoryShape.JsonLines;
        }

        if (isList)
        {
            return HistoryShape.Json;
        }

        return text.IndexOf("jepsen"u8) >= 0 || text.IndexOf(":invoke"u8) >= 0 ? HistoryShape.JepsenLog : null;
    }

    /// <summary>Returns the index of the first line break, or -1 if there is none.</summary>
    public static int EndOfLine(ReadOnlySpan<byte> text) => text.IndexOfAny((byte)'\n', (byte)'\r');

    private static bool EndsOnItsLine(ReadOnlySpan<byte> text)
    {
        var end = text.IndexOf((byte)'\n');
        return end < 0 ? text.IndexOf((byte)'\r') < 0 : text[..end].TrimEnd(" \t\r"u8) is [.., (byte)'}'];
    }

    /// <summary>Skips leading whitespace, commas and EDN comments.</summary>
    private static ReadOnlySpan<byte> Significant(ReadOnlySpan<byte> text)
    {
        text = text.TrimStart(" \t\r\n,"u8);
        while (text is [(byte)';', ..])
        {
            var end = EndOfLine(text);
            text = end < 0 ? [] : text[end..].TrimStart(" \t\r\n,"u8);
        }

        return text;
    }
}
