using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Faults;

/// <summary>
/// Parses and formats the bandwidth of a link, in bytes per second. Networks are sold in bits and data are counted in
/// bytes, so a unit must say clearly which it means.
/// </summary>
public static partial class Bandwidth
{
    private const double BitsPerByte = 8;
    private const double Min = 10_000;
    private const double Max = 1e12;

    private static readonly (string Prefix, double Factor)[] Prefixes = [("G", 1e9), ("M", 1e6), ("k", 1e3)];

    /// <summary>Parses <c>200Mbit</c>, <c>1Gbps</c> or <c>25MBps</c>. Throws <see cref="FormatException"/>.</summary>
    public static double Parse(string text) => Read(text.Trim()) is >= Min and <= Max and var bytes ? bytes
        : throw new FormatException(
            $"'{text}' is not a valid bandwidth; expected at least 80kbit, in bits or bytes, such as 200Mbit or 25MB");

    public static string Format(double bytesPerSecond)
    {
        var bits = bytesPerSecond * BitsPerByte;
        var (prefix, factor) = Array.Find(Prefixes, unit => bits >= unit.Factor);
        return string.Create(CultureInfo.InvariantCulture, $"{bits / factor:0.#########}{prefix}bit");
    }

    private static double? Read(string text)
    {
        if (InBits().Match(text) is not { Success: true } bits)
        {
            return InBytes().Match(text) is { Success: true } bytes
                ? FaultAmounts.BytesPerSecond(bytes.Groups["size"].Value) : null;
        }

        var unit = Array.Find(
            Prefixes, each => each.Prefix.Equals(bits.Groups["prefix"].Value, StringComparison.OrdinalIgnoreCase));
        return FaultAmounts.Number(bits.Groups["number"].Value.Replace(",", "", StringComparison.Ordinal))
            * unit.Factor / BitsPerByte;
    }

    // The B of "MBps" means bytes, so its case matters.
    [GeneratedRegex(@"^(?<number>[0-9.]+|[1-9][0-9]{0,2}(,[0-9]{3})+) ?(?<prefix>[kKmMgG])((?i:bits?(/s)?)|bps|b/s)$", RegexOptions.ExplicitCapture)]
    private static partial Regex InBits();

    [GeneratedRegex("^(?<size>.*B)(/s|ps)?$", RegexOptions.ExplicitCapture)]
    private static partial Regex InBytes();
}
