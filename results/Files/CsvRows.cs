using System.Globalization;
using System.Text.RegularExpressions;
using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// Reads and writes a run's CSV files: RFC 4180, UTF-8 without a BOM, LF, invariant culture, snake_case headers, and
/// empty cells for missing values. Files re-saved by a spreadsheet are also accepted, unless numbers contain commas.
/// </summary>
public static partial class CsvRows
{
    /// <summary>A file is read as one string, which .NET limits to a little less than 1 GiB.</summary>
    private const int MaxMebibytes = 1000;

    /// <summary>
    /// Reads all rows, ignoring an incomplete last line in a partial file. Returns an empty list if the file does not
    /// exist.
    /// </summary>
    public static IReadOnlyList<T> Read<T>(string path, int maxMebibytes = MaxMebibytes)
    {
        var existing = PartialFile.Existing(path);
        if (existing is null)
        {
            return [];
        }

        var text = SavedText.Read(existing, maxMebibytes);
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

    /// <summary>Returns a file's column names, or an empty list if the file is missing or empty.</summary>
    public static IReadOnlyList<string> Columns(string path)
    {
        var text = PartialFile.Existing(path) is { } existing ? SavedText.Read(existing, MaxMebibytes) : "";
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

    /// <summary>
    /// Returns true if the row contains only separators, which is how spreadsheets save a cleared row.
    /// </summary>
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
                + (why.Contains(',', StringComparison.Ordinal) ? " Write numbers without commas, such as 1234.5." : "");
    }

    /// <summary>
    /// Returns the invariant culture without the comma as group separator, so that "2,5" is an error rather than 25.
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

    // The exception message lists each missing column in the form TrendRow.Time ('time').
    [GeneratedRegex(@"(?<=\(')[^']+(?='\))")]
    private static partial Regex ColumnName();
}
