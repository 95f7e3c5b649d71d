using System.Globalization;

namespace Testbed.Faults;

/// <summary>
/// Parses and formats the values of fault arguments. Each parser returns the value in base units, or null if the text
/// is invalid.
/// </summary>
public static class FaultAmounts
{
    private const string PerSecond = "/s";

    private static readonly (string Name, double Bytes)[] Sizes =
    [
        ("TB", 1e12), ("GiB", 1L << 30), ("GB", 1e9), ("MiB", 1L << 20), ("MB", 1e6), ("KiB", 1L << 10), ("KB", 1e3),
    ];

    /// <summary>Parses a plain number such as <c>0.2</c>.</summary>
    public static double? Number(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            ? number : null;

    /// <summary>Parses a time such as <c>50ms</c> into nanoseconds. A number without a unit means seconds.</summary>
    public static double? Time(string text) =>
        DurationText.TryParseOrSeconds(text, out var nanos) ? nanos : null;

    /// <summary>Formats a time in the syntax of <see cref="Time"/>, with a minus sign if it is negative.</summary>
    public static string TimeText(double nanos) =>
        (nanos < 0 ? "-" : "") + DurationText.Format((long)Math.Abs(nanos));

    /// <summary>Parses a rate in bytes per second, such as <c>1MB</c> or <c>64KiB/s</c>.</summary>
    public static double? BytesPerSecond(string text) => Quantity.TrySize(
        text.EndsWith(PerSecond, StringComparison.OrdinalIgnoreCase) ? text[..^PerSecond.Length] : text,
        out var bytes) ? bytes : null;

    /// <summary>
    /// Formats a size such as <c>100KB</c> or <c>64KiB</c>. The result round-trips through
    /// <see cref="BytesPerSecond"/>.
    /// </summary>
    public static string BytesText(double bytes)
    {
        var unit = Array.Find(Sizes, size => bytes >= size.Bytes && bytes % size.Bytes == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Max(1, unit.Bytes):0.####}{unit.Name}");
    }
}
