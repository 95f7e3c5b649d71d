namespace Testbed.Harness.Cli.Views;

/// <summary>
/// One line on a terminal that changes while a person waits; nothing where nobody watches. Disposing wipes
/// it.
/// </summary>
internal sealed class ProgressLine(CliContext context) : IDisposable
{
    private const string Wipe = "\r\u001b[K";
    private const int Width = 79;
    private string _shown = "";

    /// <summary>Shows a text in place of the last one.</summary>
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
