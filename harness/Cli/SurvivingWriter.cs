using System.Text;

namespace Testbed.Harness.Cli;

/// <summary>
/// A writer that swallows I/O errors, so that a run continues if its output is full or closed. Saves the first error to
/// be reported on exit.
/// </summary>
internal sealed class SurvivingWriter(TextWriter inner) : TextWriter
{
    /// <summary>The first write error, or null if there was none.</summary>
    public string? Failure { get; private set; }

    public override Encoding Encoding => inner.Encoding;

    public override void Write(char value) => Try(() => inner.Write(value));

    public override void Write(char[] buffer, int index, int count) =>
        Try(() => inner.Write(buffer, index, count));

    public override void Write(string? value) => Try(() => inner.Write(value));

    public override void WriteLine(string? value) => Try(() => inner.WriteLine(value));

    public override void Flush() => Try(inner.Flush);

    private void Try(Action write)
    {
        if (Failure is not null)
        {
            return;
        }

        try
        {
            write();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            Failure = e.Message.ReplaceLineEndings(" ");
        }
    }
}
