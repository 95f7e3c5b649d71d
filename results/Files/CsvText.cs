using System.Globalization;
using CsvHelper;

[assembly: CsvConverter(typeof(Testbed.Results.CsvText))]

namespace Testbed.Results;

/// <summary>
/// Converts the text cells of all CSV files, prefixing an apostrophe to any that a spreadsheet would treat as a
/// formula. CsvHelper's own escaping cannot be reversed on reading, and would also escape option values such as -5.
/// </summary>
internal sealed class CsvText : ICsvConverter<string>
{
    public string Read(CsvReader reader, int index)
    {
        var cell = reader.GetString(index);
        return cell.StartsWith('\'') && NeedsEscape(cell) ? cell[1..] : cell;
    }

    public void Write(CsvWriter writer, string? value)
    {
        value = value is null ? null : OutputFilter.ApplyToPlainText(value);
        writer.WriteField(NeedsEscape(value) ? "'" + value : value);
    }

    /// <summary>
    /// Returns true if the text looks like a formula. Leading apostrophes are ignored, so that text which already has
    /// them gets one more and round-trips.
    /// </summary>
    private static bool NeedsEscape(ReadOnlySpan<char> text)
    {
        var rest = text.TrimStart('\'').TrimStart();
        if (rest is not ['=' or '+' or '-' or '@', ..])
        {
            return false;
        }

        return !double.TryParse(rest, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            || !double.IsFinite(number);
    }
}
