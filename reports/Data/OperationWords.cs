using Testbed.Operations;

namespace Testbed.Reports;

/// <summary>What operations are called in sentences, tables and metrics.</summary>
internal static class OperationWords
{
    /// <summary>The order tables and panels take.</summary>
    private static readonly OperationType[] Order =
    [
        OperationType.Read, OperationType.Scan, OperationType.Update, OperationType.Insert,
        OperationType.ReadModifyWrite, OperationType.CompareAndSet, OperationType.Append, OperationType.Delete,
    ];

    /// <summary>How a metric's name begins: letters only, <c>readmodifywrite</c>.</summary>
    public static string Key(string name) => string.Concat(name.Where(char.IsAsciiLetter));

    /// <summary>Names in the order of tables; unknown ones last, by name.</summary>
    public static IReadOnlyList<string> Sorted(IEnumerable<string> names) =>
        [.. names.Distinct(StringComparer.Ordinal).OrderBy(Rank).ThenBy(n => n, StringComparer.Ordinal)];

    /// <summary>Plural for a sentence: reads, read-modify-writes.</summary>
    public static string Plural(string name) => OperationNames.Find(name) is null ? name : name + "s";

    private static int Rank(string name) => OperationNames.Find(name) is { } type
        ? Array.IndexOf(Order, type) : Order.Length;
}
