using Testbed.Operations;

namespace Testbed.Evaluation;

/// <summary>Formats operation names for sentences, tables and metrics.</summary>
internal static class OperationWords
{
    /// <summary>The display order in tables and chart panels.</summary>
    private static readonly OperationType[] Order =
    [
        OperationType.Read, OperationType.Scan, OperationType.Update, OperationType.Insert,
        OperationType.ReadModifyWrite, OperationType.CompareAndSet, OperationType.Append, OperationType.Delete,
    ];

    /// <summary>Returns the operation's prefix in metric names: letters only, as in <c>readmodifywrite</c>.</summary>
    public static string Key(string name) => string.Concat(name.Where(char.IsAsciiLetter));

    /// <summary>Sorts names into display order. Unknown names come last, alphabetically.</summary>
    public static IReadOnlyList<string> Sorted(IEnumerable<string> names) =>
        [.. names.Distinct(StringComparer.Ordinal).OrderBy(Rank).ThenBy(n => n, StringComparer.Ordinal)];

    /// <summary>Returns the plural form, such as "reads" or "read-modify-writes".</summary>
    public static string Plural(string name) => OperationNames.Find(name) is null ? name : name + "s";

    private static int Rank(string name) => OperationNames.Find(name) is { } type
        ? Array.IndexOf(Order, type) : Order.Length;
}
