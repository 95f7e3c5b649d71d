using System.Globalization;
using Testbed.Faults;

namespace Testbed.Evaluation;

/// <summary>The unit of a metric, with functions to parse and format its values.</summary>
/// <param name="Read">Parses a value. Returns null if the text is invalid.</param>
/// <param name="Show">Formats a value precisely enough to distinguish it from a narrowly missed threshold.</param>
public sealed record ThresholdUnit(
    string Name, string Example, Func<string, double?> Read, Func<double, string> Show)
{
    /// <summary>Latency in microseconds. Input needs a unit, because a bare number could mean seconds.</summary>
    public static ThresholdUnit Latency { get; } =
        new("us", "20ms", text => Nanos(text) / 1e3, us => Millis(us / 1e3)) { Meanings = Times };

    /// <summary>A duration in nanoseconds.</summary>
    public static ThresholdUnit Time { get; } =
        new("ns", "2s", Nanos, ns => Text(ns / 1e9, "0.###", " s")) { Meanings = Times };

    /// <summary>Operations per second.</summary>
    public static ThresholdUnit Rate { get; } = new(
        "per_s", "1900", text => Quantity.TryRate(text, out double rate) ? rate : null,
        rate => Text(rate, "0.##", "/s"));

    /// <summary>A fraction between 0 and 1, written as a percentage.</summary>
    public static ThresholdUnit Share { get; } = new(
        "share", "0.1%", text => text.EndsWith('%') ? Number(text[..^1].TrimEnd()) / 100 : null,
        share => Text(share * 100, "0.####", " %")) { Meanings = ShareText.Meanings };

    /// <summary>A multiplier, such as 1.8x.</summary>
    public static ThresholdUnit Ratio { get; } = new(
        "ratio", "1.8", text => Number(text.TrimEnd('x', 'X').TrimEnd()), ratio => Text(ratio, "0.###", "x"));

    /// <summary>CPU time per operation, in us.</summary>
    public static ThresholdUnit Micros { get; } =
        new("us", "700", text => Number(text) ?? (Nanos(text) / 1e3), us => Text(us, "0.##", " us"));

    /// <summary>CPU time, in s.</summary>
    public static ThresholdUnit Seconds { get; } =
        new("s", "12", text => Number(text) ?? (Nanos(text) / 1e9), s => Text(s, "0.##", " s"));

    public static ThresholdUnit Bytes { get; } = new(
        "bytes", "2MB", text => Quantity.TrySize(text, out long bytes) ? bytes : null,
        bytes => Text(bytes, "#,0", " B"));

    public static ThresholdUnit Count { get; } = new(
        "count", "100", text => Quantity.TryCount(text, out long count) ? count : null,
        count => Text(count, "#,0.##", ""));

    /// <summary>Suggests ways to add a unit to a bare number. Returns an empty list if no unit is needed.</summary>
    public Func<string, IReadOnlyList<string>> Meanings { get; init; } = _ => [];

    /// <summary>Builds the error message for an invalid value, with a suggested fix.</summary>
    public string WhyNot(string text) =>
        Meanings(text) is [string first, ..] meanings && Read(first) is not null
        ? $"'{text}' has no unit; write {string.Join(" or ", meanings)}"
        : $"'{text}' is not a value such as {Example}" + Quantity.Doubt(text);

    private static IReadOnlyList<string> Times(string text) => [text + "ms", text + "s"];

    private static double? Nanos(string text) => DurationText.TryParse(text, out long nanos) ? nanos : null;

    /// <summary>Parses a bare number. Rejects the per-second suffixes that the rate parser accepts.</summary>
    internal static double? Number(string text) =>
        !text.EndsWith('s') && Quantity.TryRate(text, out double number) ? number : null;

    private static string Millis(double millis) =>
        Text(millis, millis < 0.1 ? "0.######" : millis < 1 ? "0.00#" : "F2", " ms");

    private static string Text(double value, string format, string unit) =>
        value.ToString(format, CultureInfo.InvariantCulture) + unit;
}
