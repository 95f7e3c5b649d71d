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

/// <summary>Tells the form of a history from its beginning.</summary>
internal static class HistoryShapes
{
    public static string Name(HistoryShape shape) => shape switch
    {
        HistoryShape.JsonLines => "JSON lines",
        HistoryShape.Json => "JSON",
        HistoryShape.Edn => "EDN",
        _ => "a Jepsen log",
    };

    /// <summary>The form; null where this much of the text shows none.</summary>
    public static HistoryShape? Of(ReadOnlySpan<byte> text)
    {
        var rest = Significant(text);
        if (rest.IsEmpty)
        {
            return HistoryShape.JsonLines;
        }

        var isList = rest[0] is (byte)'[' or (byte)'(';
        var first = isList ? Significant(rest[1..]) : rest;

        // A log may begin like a list or a tag: with a time in brackets, a prompt or a remark.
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

    /// <summary>Where the line ends on which a text begins; -1: not in this text.</summary>
    public static int EndOfLine(ReadOnlySpan<byte> text) => text.IndexOfAny((byte)'\n', (byte)'\r');

    private static bool EndsOnItsLine(ReadOnlySpan<byte> text)
    {
        var end = text.IndexOf((byte)'\n');
        return end < 0 ? text.IndexOf((byte)'\r') < 0 : text[..end].TrimEnd(" \t\r"u8) is [.., (byte)'}'];
    }

    /// <summary>The text from where something stands: behind spaces and the comments of EDN.</summary>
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
