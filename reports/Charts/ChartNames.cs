using Testbed.Results;

namespace Testbed.Reports;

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

    public static string FaultLabel(FaultSpan fault) =>
        FaultName(fault) + (fault.Healed ? "" : ", not healed");

    public static string FaultName(FaultSpan fault) => $"{fault.Kind} {fault.Node}".TrimEnd();
}
