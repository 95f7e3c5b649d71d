using Testbed.Harness.Runs;
using Testbed.Reports;

namespace Testbed.Harness.Cli.Views;

/// <summary>Prints one line and the run folder in the end, and nothing else.</summary>
internal sealed class QuietView(TextWriter output) : IRunView
{
    /// <inheritdoc/>
    public int Width { get; init; } = 100;

    /// <inheritdoc/>
    public ChartPainter? Painter => new PngRenderer();

    /// <inheritdoc/>
    public void Phase(string name)
    {
    }

    /// <inheritdoc/>
    public void Status(LiveStatus status)
    {
    }

    /// <inheritdoc/>
    public void FaultEvent(double seconds, string text)
    {
    }

    /// <inheritdoc/>
    public void Note(string text)
    {
    }

    /// <inheritdoc/>
    public void Done(string summary, string? path, string? line = null) =>
        SummaryOutput.WriteLine(output, summary, path, line);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
