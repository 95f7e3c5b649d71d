using Testbed.Evaluation;
using Testbed.Faults;

namespace Testbed.Harness.Cli;

/// <summary>Determines the width of standard output.</summary>
internal static class Screen
{
    private const int WidestText = 100;

    /// <summary>
    /// Returns the value of COLUMNS, or else the terminal width. Returns <see cref="TableLayout.Unlimited"/> if the
    /// output is redirected or the width is unknown.
    /// </summary>
    public static int Width(string? columns)
    {
        if (Quantity.TryCount(columns ?? "", out var said) && said is > 0 and < TableLayout.Unlimited)
        {
            return (int)said;
        }

        return !Console.IsOutputRedirected && Console.WindowWidth is > 0 and var width
            ? width : TableLayout.Unlimited;
    }

    /// <summary>
    /// Returns the width for wrapping prose. It is capped for readability on wide screens, and unlimited in a pipe.
    /// </summary>
    public static int WidthOfText(int screen) =>
        screen == TableLayout.Unlimited ? screen : Math.Min(screen, WidestText);
}
