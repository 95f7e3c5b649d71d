namespace Testbed.Harness.Cli.Views;

/// <summary>
/// A progress line that is updated in place and erased on disposal. Prints nothing unless the terminal is interactive.
/// </summary>
internal sealed class ProgressLine(CliContext context) : IDisposable
{
    private const string Wipe = "\r\u001b[K";
    private const int Width = 79;
    private string _shown = "";

    /// <summary>Replaces the text of the line.</summary>
    public void Show(string text)
    {
        if (context.Interactive && text != _shown)
        {
            _shown = text;
            context.Error.Write(Wipe + (text.Length > Width ? text[..Width] : text));
            context.Error.Flush();
        }
    }

    public void Dispose()
    {
        if (_shown.Length > 0)
        {
            context.Error.Write(Wipe);
            _shown = "";
        }
    }
}
