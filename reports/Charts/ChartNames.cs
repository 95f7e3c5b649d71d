using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Labels and colours shared by several charts.</summary>
internal static class ChartNames
{
    public static Tone PhaseTone(string phase) => phase switch
    {
        PhaseNames.Steady => Tone.Blue,
        PhaseNames.Fault => Tone.Vermilion,
        PhaseNames.Degraded or PhaseNames.Upgrade => Tone.Orange,
        PhaseNames.Recovery => Tone.Purple,
        PhaseNames.Recovered => Tone.Green,
        _ => Tone.Ink,
    };

    /// <summary>Removes the title from the start of a sentence that is displayed below that title.</summary>
    public static string Below(string title, string sentence) => Sentence(
        sentence.StartsWith(title + ", ", StringComparison.OrdinalIgnoreCase)
            ? sentence[(title.Length + 2)..] : sentence);

    /// <summary>Capitalizes the first letter.</summary>
    public static string Sentence(string text) =>
        text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..];

    /// <summary>
    /// Cuts the middle out of labels that have more than about this many characters. If that would make two alike, it
    /// first drops the words with which all of them begin.
    /// </summary>
    public static string[] Shortened(IReadOnlyList<string> labels, int chars)
    {
        int half = Math.Max(2, chars / 2);
        string[] shortened = [.. labels.Select(Cut)];
        if (shortened.Distinct().Count() == labels.Distinct().Count())
        {
            return shortened;
        }

        int common = labels.Min(label => label.AsSpan().CommonPrefixLength(labels[0]));
        int start = labels[0].AsSpan(0, common).LastIndexOfAny(" :/-_=") + 1;
        return [.. labels.Select(label => Cut(label[start..]))];

        string Cut(string text) => text.Length <= 2 * half ? text : $"{text[..(half - 1)]}…{text[^half..]}";
    }

    public static string FaultLabel(FaultSpan fault) =>
        FaultName(fault) + (fault.Healed ? "" : ", not healed");

    public static string FaultName(FaultSpan fault) => $"{fault.Kind} {fault.Target}".TrimEnd();
}
