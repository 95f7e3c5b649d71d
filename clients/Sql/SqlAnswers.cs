using System.Globalization;

namespace Testbed.Clients.Sql;

/// <summary>The text form of a SQL server's answers: a line for each row, and a tab between columns.</summary>
internal static class SqlAnswers
{
    public static string TextOf(IEnumerable<object[]> rows) => string.Join('\n', rows.Select(row =>
        string.Join('\t', row.Select(CellOf))));

    public static string[][] RowsOf(string? text) =>
        text is [_, ..] ? [.. text.Split('\n').Select(line => line.Split('\t'))] : [];

    /// <summary>Returns a column of the first row. It is not reported if there is no row, or if it is NULL.</summary>
    public static Fact<string> Column(this Fact<string> answer, int column) => answer.Then<string>(text =>
        RowsOf(text).FirstOrDefault()?.ElementAtOrDefault(column) is [_, ..] value ? value : null);

    public static double? Number(string? text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    // A replica's status quotes the statement that has failed, with its tabs and line breaks.
    private static string? CellOf(object value) =>
        Convert.ToString(value, CultureInfo.InvariantCulture)?.Replace('\t', ' ').Replace('\n', ' ');
}
