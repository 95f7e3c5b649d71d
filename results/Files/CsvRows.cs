using System.Globalization;
using System.Text.RegularExpressions;
using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// CSV of the run directory: RFC 4180, UTF-8 without mark, LF, invariant culture, snake_case headers, empty for
/// missing. Read is also what a spreadsheet makes of it, but for numbers with a comma.
/// </summary>
public static partial class CsvRows
{
    /// <summary>
    /// Reads all rows; none when the file does not exist. The torn last line of an unfinished file is left
    /// out.
    /// </summary>
    public static IReadOnlyList<T> Read<T>(string path)
    {
        var existing = PartialFile.Existing(path);
        if (existing is null)
        {
            return [];
        }

        var text = SavedText.Read(existing);
        if (existing.EndsWith(PartialFile.Suffix, StringComparison.Ordinal))
        {
            text = text[..(text.LastIndexOf('\n') + 1)];
        }

        if (text.Length == 0)
        {
            return [];
        }

        using var reader = CsvReader.FromText(text, Reading);
        var rows = new List<T>();
        try
        {
            rows.AddRange(reader.GetRecords<T>());
        }
        catch (KeyNotFoundException e)
        {
            var names = string.Join(", ", ColumnName().Matches(e.Message).Select(name => name.Value));
            throw new ResultsException(
                $"{existing} line 1: the header is missing {names}", e);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or ArgumentException
            or InvalidOperationException or IndexOutOfRangeException or OverflowException)
        {
            var line = e is CsvFormatException { LineNumber: > 0 and var known } ? known : rows.Count + 2;
            throw new ResultsException(string.Create(
                CultureInfo.InvariantCulture, $"{existing} line {line}: {Explain(e, reader)}"), e);
        }

        return rows;
    }

    /// <summary>Names of the columns that a file has; none when it does not exist or is empty.</summary>
    public static IReadOnlyList<string> Columns(string path)
    {
        var text = PartialFile.Existing(path) is { } existing ? SavedText.Read(existing) : "";
        if (text.Length == 0)
        {
            return [];
        }

        using var reader = CsvReader.FromText(text, Reading);
        return [.. reader.Headers];
    }

    public static void Write<T>(string path, IEnumerable<T> rows)
    {
        using var appender = new CsvAppender<T>(path);
        foreach (var row in rows)
        {
            appender.Append(row);
        }

        appender.Complete();
    }

    private static readonly CsvReaderOptions Reading = CsvReaderOptions.Default with
    {
        FormatProvider = Strict(),
        MalformedData = CsvMalformedDataHandling.Throw,
        FieldCountMismatch = CsvFieldCountHandling.Throw,
        ShouldSkipRecord = IsBlank,
        TrackLineNumbers = true,
    };

    /// <summary>True for what spreadsheets write for rows that somebody emptied: separators alone.</summary>
    private static bool IsBlank(CsvRow row)
    {
        for (var i = 0; i < row.FieldCount; i++)
        {
            if (!row.GetSpan(i).Trim(" \t"u8).IsEmpty)
            {
                return false;
            }
        }

        return true;
    }

    private static string Explain(Exception e, CsvReader reader)
    {
        var why = (e.InnerException ?? e).Message.ReplaceLineEndings(" ");
        return e is not CsvFormatException { FieldIndex: >= 0 and var column } ? why
            : $"{reader.Headers[column]}: {why}"
                + (why.Contains(',', StringComparison.Ordinal) ? " Numbers are written like 1234.5." : "");
    }

    /// <summary>
    /// Invariant, but "2,5" is an error and not twenty-five: the invariant culture takes the comma for
    /// grouping.
    /// </summary>
    private static CultureInfo Strict()
    {
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NumberGroupSeparator = "\u0001";
        return CultureInfo.ReadOnly(culture);
    }

    internal static CsvWriterOptions Writing { get; } = CsvWriterOptions.Default with
    {
        NewLine = "\n",
        FormatProvider = CultureInfo.InvariantCulture,
        WriteByteOrderMark = false,
    };

    // The message names each as TrendRow.Time ('time').
    [GeneratedRegex(@"(?<=\(')[^']+(?='\))")]
    private static partial Regex ColumnName();
}

/// <summary>Appends rows to a CSV file while a run goes on. One thread at a time.</summary>
public sealed class CsvAppender<T> : IDisposable
{
    private readonly PartialFile _file;
    private readonly CsvWriter _writer;
    private bool _closed;

    /// <summary>Begins the file and writes its header.</summary>
    public CsvAppender(string path)
    {
        _file = new PartialFile(path);
        _writer = CsvWriter.Create(_file.Stream, CsvRows.Writing, leaveOpen: true);
        _writer.WriteHeader<T>();
        _writer.Flush();
    }

    /// <summary>Appends a row; it may stay in memory until <see cref="Flush"/>.</summary>
    public void Append(T row) => _writer.WriteRecord(row);

    /// <summary>Hands everything to the operating system.</summary>
    public void Flush()
    {
        _writer.Flush();
        _file.Stream.Flush();
    }

    public void Complete()
    {
        Flush();
        Close();
        _file.Complete();
    }

    /// <summary>Closes the file; unless completed it stays partial.</summary>
    public void Dispose()
    {
        try
        {
            Close();
        }
        catch (IOException)
        {
            // As for every partial file: what did not fit is missing.
        }

        _file.Dispose();
    }

    private void Close()
    {
        if (!_closed)
        {
            _closed = true;
            _writer.Dispose();
        }
    }
}
