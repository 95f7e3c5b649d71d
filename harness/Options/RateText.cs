using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Workloads;

namespace Testbed.Harness.Options;

/// <summary>
/// Parses and formats the value of <c>--rate</c>: a number, a share of the peak, <c>max</c>, or stages such as
/// <c>1000 for 20s then 1000..8000</c>.
/// </summary>
internal static partial class RateText
{
    private const int MaxStages = 20;
    private const long ShortestStageNanos = 100_000_000;
    private const long LongestStageNanos = 24 * 3_600_000_000_000;
    private const NumberStyles ShareStyle = NumberStyles.AllowDecimalPoint | NumberStyles.AllowTrailingWhite;
    private const string Example = "\"1000 for 20s then 8000 for 10s\" or 1000..8000";

    public static LoadShape Read(string text)
    {
        if (text.Equals("max", StringComparison.OrdinalIgnoreCase))
        {
            return LoadShape.Max;
        }

        if (text.Contains('%', StringComparison.Ordinal))
        {
            return Share(text);
        }

        if (!SignOfStages().IsMatch(text))
        {
            return new LoadShape.Constant(Rate(text, ", 'max', or a ramp such as 1000..8000"));
        }

        LoadStage[] stages = [.. Then().Split(text.Trim()).Select(Stage)];
        if (stages.Length > MaxStages)
        {
            throw new FormatException($"{stages.Length} stages are too many; use at most {MaxStages}");
        }

        if (stages[..^1].Any(stage => stage.DurationNs == 0))
        {
            throw Forms.Wrong(text, "has a stage without a length; add 'for TIME' to each stage but the last");
        }

        if (stages.All(stage => stage.Peak == 0))
        {
            throw Forms.Wrong(text, "offers no operations; give a stage a rate above 0");
        }

        return new LoadShape.Staged(stages);
    }

    public static string Write(LoadShape shape) => shape switch
    {
        PeakShare share => Number(share.Percent) + "%",
        { FixedRate: { } rate } => Number(rate),
        { Stages: { } stages } => string.Join(" then ", stages.Select(Text)),
        _ => "max",
    };

    /// <summary>Wraps any number, so that parsing its text refuses one that is no rate.</summary>
    public static LoadShape Unchecked(double rate) =>
        double.IsPositiveInfinity(rate) ? LoadShape.Max : new LoadShape.Constant(rate);

    private static PeakShare Share(string text) =>
        text.Trim() is [.. var number, '%']
        && double.TryParse(number, ShareStyle, CultureInfo.InvariantCulture, out var percent)
        && percent is >= 1 and <= 200
            ? new PeakShare(percent)
            : throw Forms.Wrong(text, "is not a share of the peak; expected one value from 1% to 200%, without stages");

    private static LoadStage Stage(string text)
    {
        var parts = StageForm().Match(text);
        if (!parts.Success)
        {
            throw Forms.Wrong(text, $"is not a stage; expected stages such as {Example}");
        }

        var from = RateOrZero(parts.Groups["from"].Value);
        var to = parts.Groups["to"].Success ? RateOrZero(parts.Groups["to"].Value) : from;
        return new LoadStage(from, to, parts.Groups["time"].Success ? Nanos(parts.Groups["time"].Value) : 0);
    }

    private static double RateOrZero(string text) =>
        Quantity.TryRate(text, out var rate) && rate == 0 ? 0 : Rate(text, ", or 0");

    private static double Rate(string text, string alternative) =>
        Quantity.TryRate(text, out var rate) && rate is >= 0.1 and <= 10_000_000 ? rate : throw Forms.Wrong(
            text, $"is not a valid rate; expected 0.1 to 10000000 operations per second{alternative}{Quantity.Doubt(text)}");

    private static long Nanos(string text) =>
        DurationText.TryParseOrSeconds(text, out var nanos) && nanos is >= ShortestStageNanos and <= LongestStageNanos
            ? nanos : throw Forms.Wrong(text, "is not the length of a stage; expected 100ms to 24h");

    private static string Text(LoadStage stage)
    {
        var rate = Number(stage.FromPerSecond) + (stage.IsRamp ? ".." + Number(stage.ToPerSecond) : "");
        return stage.DurationNs == 0 ? rate : $"{rate} for {DurationText.Format(stage.DurationNs)}";
    }

    private static string Number(double rate) => rate.ToString(CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\.\.|…|\b(for|then)\b", RegexOptions.IgnoreCase)]
    private static partial Regex SignOfStages();

    [GeneratedRegex(@",?\s+then(?:\s+|$)", RegexOptions.IgnoreCase)]
    private static partial Regex Then();

    // A ramp takes all of its dots, so that none of them becomes a decimal point.
    [GeneratedRegex(@"^(?<from>.+?)(\s*((?<!\.)\.{2,3}(?!\.)|…)\s*(?<to>.+?))?(\s+for\s+(?<time>.+))?$", RegexOptions.IgnoreCase)]
    private static partial Regex StageForm();
}
