using System.Text.RegularExpressions;

namespace Testbed.Harness.Clusters;

/// <summary>The escape sequences in a log, which whoever reads it on a terminal does not see (ECMA-48).</summary>
internal static partial class ColourCodes
{
    public static string Strip(string text) => Sequence().Replace(text, "");

    // A control sequence, a link or title, or the choice of a character set, with which tput ends a colour.
    [GeneratedRegex(@"\e(?:\[[0-?]*[ -/]*[@-~]|\][^\a\e\n]*(?:\a|\e\\)|[ -/]+[0-~])")]
    private static partial Regex Sequence();
}
