using System.Globalization;
using System.Text.RegularExpressions;
using CsCheck;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Cli;

/// <summary>
/// A value with one wrong character is refused, or means what it says. A naive reader decides what it says: it takes
/// each number with the word after it.
/// </summary>
public sealed partial class TypoTests
{
    private const string Characters = "0159 ..,,-_/kKmMsBbhx";

    private static readonly Dictionary<string, double> Seconds = new(StringComparer.OrdinalIgnoreCase)
    {
        [""] = 1, ["s"] = 1, ["ms"] = 0.001, ["m"] = 60, ["minute"] = 60, ["minutes"] = 60, ["h"] = 3600,
    };

    [Fact]
    public void A_rate_with_a_typo_is_refused_or_means_what_it_says()
    {
        var accepted = 0;
        Typos(
            "1k..20k", "1000...20000", "0..1,000", "0.500..2.5", "10..0.5 for 1.5m", "1000 ops/s for 20 s",
            "100 for 10s then 0 for 2 minutes then 100..900", "2,500/s for 1m30s, then 7").Sample(text =>
        {
            if (OrNull(() => RateText.Read(text)) is { } shape)
            {
                accepted++;
                var stages = shape.Stages ?? [new LoadStage(shape.Peak!.Value, shape.Peak.Value, 0)];
                Assert.Equal(text.Split("then").Select(NaiveStage), stages);
                Assert.Equal(stages, RateText.Read(RateText.Write(shape)).Stages ?? stages);
            }
        }, iter: 5000, threads: 1);
        Assert.InRange(accepted, 500, 4000);
    }

    [Fact]
    public void A_bandwidth_with_a_typo_is_refused_or_means_what_it_says()
    {
        var accepted = 0;
        Typos("100MBps", "100 Mbps", "1,000Mbit", "0.500Gbit", "25MB/s", "200 kbit/s").Sample(text =>
        {
            if (OrNull<object>(() => Bandwidth.Parse(text)) is double bytes)
            {
                accepted++;
                var (number, unit) = Assert.Single(Amounts(text));
                var isBits = unit.Contains("bit", StringComparison.OrdinalIgnoreCase)
                    || unit.Contains('b', StringComparison.Ordinal);
                Assert.Equal(number * Prefix(unit) / (isBits ? 8 : 1), bytes, tolerance: 1);
            }
        }, iter: 2000, threads: 1);
        Assert.InRange(accepted, 100, 1600);
    }

    /// <summary>Inserts, replaces or deletes one character.</summary>
    private static Gen<string> Typos(params string[] valid) =>
        from text in Gen.Int[0, valid.Length - 1].Select(index => valid[index])
        from at in Gen.Int[0, text.Length - 1]
        from character in Gen.Char[Characters]
        from kind in Gen.Int[0, 2]
        select text[..at] + (kind == 2 ? "" : character.ToString()) + text[(kind == 0 ? at : at + 1)..];

    private static LoadStage NaiveStage(string text)
    {
        var parts = text.Split("for");
        double[] rates = [.. Amounts(Dots().Replace(parts[0], "~")).Select(each => Math.Round(each.Number * Prefix(each.Unit), 6))];
        var seconds = parts.Skip(1).SelectMany(Amounts).Sum(each => each.Number * Seconds[each.Unit]);
        Assert.InRange(rates.Length, 1, 2);
        return new LoadStage(rates[0], rates[^1], (long)Math.Round(seconds * 1e9));
    }

    private static double Prefix(string unit) => unit.ToUpperInvariant() switch
    {
        ['K', ..] => 1e3,
        ['M', ..] => 1e6,
        ['G', ..] => 1e9,
        _ => 1,
    };

    private static IEnumerable<(double Number, string Unit)> Amounts(string text) =>
        from match in Amount().Matches(text)
        let digits = string.Concat(match.Groups["number"].Value.Where(each => each is not (',' or ' ' or '_')))
        select (double.Parse(digits, CultureInfo.InvariantCulture), match.Groups["unit"].Value);

    private static T? OrNull<T>(Func<T> parse)
        where T : class
    {
        try
        {
            return parse();
        }
        catch (FormatException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\.{2,}")]
    private static partial Regex Dots();

    // Nobody writes thousands with a leading zero, so "0,500" is no such number.
    [GeneratedRegex(@"(?<number>([1-9]\d{0,2}([, _]\d{3})+|\d+)(\.\d*)?|\.\d+) *(?<unit>[a-zA-Z]*)")]
    private static partial Regex Amount();
}
