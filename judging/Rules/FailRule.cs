using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Judging;

public enum FailState
{
    /// <summary>The change is within the limit.</summary>
    Kept = 0,

    /// <summary>The change may exceed the limit, but the evidence is inconclusive.</summary>
    Open = 1,

    Failed = 2,
}

/// <summary>A change that makes a comparison fail, such as <c>read-p99&gt;+20%</c>.</summary>
/// <param name="Metric">The metric name, in lowercase with hyphens.</param>
/// <param name="IsRise">True if a change above the limit fails, false if a change below it fails.</param>
/// <param name="Change">The limit, as a fraction of the baseline.</param>
public sealed partial record FailRule(string Metric, bool IsRise, double Change)
{
    /// <summary>Parses a rule. Returns null if the text is invalid.</summary>
    public static FailRule? Parse(string text)
    {
        Match rule = Form().Match(text);
        if (!rule.Success)
        {
            return null;
        }

        string number = rule.Groups["change"].Value.Replace(',', '.');
        double change = double.Parse(number, CultureInfo.InvariantCulture) / 100;
        bool isRise = rule.Groups["sign"].Value == ">";
        return change > -1 && (isRise ? change >= 0 : change < 0)
            ? new FailRule(NameOf(rule.Groups["figure"].Value), isRise, change) : null;
    }

    /// <summary>Normalizes a metric name such as <c>read.p99</c> or <c>Read P99</c> to <c>read-p99</c>.</summary>
    public static string NameOf(string text) =>
        text.Trim().ToLowerInvariant().Replace('_', '-').Replace('.', '-').Replace(' ', '-');

    public FailState Judge(MetricOutcome outcome)
    {
        ArgumentNullException.ThrowIfNull(outcome);
        if (outcome.HasNoAnswer)
        {
            return outcome.Verdict == MetricVerdict.Inconclusive ? FailState.Open
                : outcome.Verdict == MetricVerdict.Worse == IsRise ? FailState.Failed : FailState.Kept;
        }

        if (!IsBeyond(outcome))
        {
            return HoldsOnlyByMean(outcome) ? FailState.Open : FailState.Kept;
        }

        bool isCertain = outcome.Metric.IsCounted
            ? outcome.Verdict != MetricVerdict.Inconclusive : outcome.IsCertain;
        return isCertain ? FailState.Failed : FailState.Open;
    }

    /// <summary>Returns true if the mean satisfies the rule but the interval does not rule out a violation.</summary>
    public bool HoldsOnlyByMean(MetricOutcome outcome) => !outcome.HasNoAnswer && !IsBeyond(outcome)
        && !outcome.Metric.IsCounted && !IsRuledOut(outcome);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Metric}{(IsRise ? ">+" : "<")}{Change * 100:0.##}%");

    /// <summary>A value of zero leaves no ratio. The rule then holds if no pair changed in its direction.</summary>
    private bool IsRuledOut(MetricOutcome outcome) => outcome.Ratio is null
        ? (IsRise ? outcome.Higher : outcome.Lower) == 0 : outcome.StaysWithin(1 + Change, IsRise);

    private bool IsBeyond(MetricOutcome outcome)
    {
        // Any increase from zero exceeds every limit.
        double? ratio = outcome.Ratio ?? (outcome.CandidateMedian / outcome.BaselineMedian);
        return IsRise ? ratio > 1 + Change : ratio < 1 + Change;
    }

    [GeneratedRegex(@"^\s*(?<figure>[a-z][\w. -]*?)\s*(?<sign>[<>])\s*(?<change>[+-]?\d+([.,]\d+)?)\s*%\s*$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Form();
}
