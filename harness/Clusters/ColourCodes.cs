using System.Text.RegularExpressions;

namespace Testbed.Harness.Clusters;

/// <summary>Removes terminal escape sequences (ECMA-48) from log text.</summary>
internal static partial class ColourCodes
{
    public static string Strip(string text) => Sequence().Replace(text, "");

    // Matches a control sequence, a hyperlink or title, or the character set selection that tput emits on reset.
    [GeneratedRegex(@"\e(?:\[[0-?]*[ -/]*[@-~]|\][^\a\e\n]*(?:\a|\e\\)|[ -/]+[0-~])")]
    private static partial Regex Sequence();
}
