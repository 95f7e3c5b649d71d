using System.Text;

namespace Testbed.Harness.Cli;

/// <summary>
/// Standard output that may be full or closed: a run goes on without it, and the first failure is kept, to be
/// said in the end.
/// </summary>
internal sealed class SurvivingWriter(TextWriter inner) : TextWriter
{
    /// <summary>Why something was not written; null: all was.</summary>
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
