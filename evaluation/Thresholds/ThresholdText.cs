using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Parses thresholds such as <c>read.p99 &lt; 20ms</c>, <c>write.p99 &lt; 50ms in degraded</c> and <c>write.p99 &lt; 3x
/// in degraded</c>.
/// </summary>
public static partial class ThresholdText
{
    /// <summary>Parses a threshold. Returns false if the text is invalid.</summary>
    /// <param name="hint">Returns a "did you mean" suggestion for a misspelled name, or an empty string.</param>
    /// <param name="why">On failure, a clause that explains the error and how to fix it.</param>
    public static bool TryParse(
        string text, Func<string, IEnumerable<string>, string> hint, [NotNullWhen(true)] out Threshold? threshold,
        out string why)
    {
        string plain = Whitespace().Replace(text, " ").Trim()
            .Replace("≤", "<=", StringComparison.Ordinal).Replace("≥", ">=", StringComparison.Ordinal)
            .Replace('×', 'x');
        Match form = Form().Match(plain);
        string metricName = form.Groups["figure"].Value;
        string phaseName = form.Groups["phase"].Value;
        string value = form.Groups["value"].Value;
        ThresholdMetric? metric = ThresholdMetrics.Find(metricName);
        string? phase = PhaseNames.OfMeasured.Append(PhaseNames.Measured)
            .FirstOrDefault(name => ThresholdMetrics.Plain(name) == ThresholdMetrics.Plain(phaseName));
        bool isRelative = metric is { HasPhases: true } && Times().IsMatch(value);
        double? bound = isRelative ? ThresholdUnit.Ratio.Read(value) : metric?.Unit.Read(value);
        why = !form.Success || form.Groups["phase"].Captures.Count > 1 ? Malformed(plain)
            : metric is null ? ThresholdMetrics.Unknown(metricName, hint)
            : phaseName.Length > 0 && !metric.HasPhases
                ? $"{metric.Name} is not measured per phase; remove 'in {phaseName}'"
            : phaseName.Length > 0 && phase is null
                ? $"unknown phase '{phaseName}'; expected one of {string.Join(", ", PhaseNames.OfMeasured)}"
                    + hint(phaseName, PhaseNames.OfMeasured)
            : bound is null ? metric.Unit.WhyNot(value)
            : isRelative && phase is null or PhaseNames.Measured or PhaseNames.Steady
                ? $"'{value}' is relative to the steady phase; specify the phase to compare, such as 'in {PhaseNames.Degraded}'"
            : "";
        threshold = why.Length > 0 ? null
            : new Threshold(plain, metric!, form.Groups["comparison"].Value, bound!.Value,
                phase ?? PhaseNames.Measured) { IsRelative = isRelative, NamesPhase = phase is not null };
        return threshold is not null;
    }

    private static string Malformed(string text) =>
        $"invalid threshold '{text}': expected a form such as \"read.p99 < 20ms\" or \"write.p99 < 50ms in degraded\""
        + (text.AsSpan().ContainsAny('<', '>') ? "" : "; quote it, or the shell treats < and > as redirections");

    // The phase may also follow the metric: write.p99 in degraded < 50ms.
    [GeneratedRegex(@"^(?<figure>[^<>=]+?)( in (?<phase>[^<>=]+?))? ?(?<comparison>[<>]=?) ?"
        + @"(?<value>[^<>=]+?)( in (?<phase>[^<>=]+))?$", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase)]
    private static partial Regex Form();

    [GeneratedRegex(@"^[0-9.,]+ ?x$", RegexOptions.IgnoreCase)]
    private static partial Regex Times();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Whitespace();
}
