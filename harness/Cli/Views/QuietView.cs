using Testbed.Harness.Runs;
using Testbed.Reports;

namespace Testbed.Harness.Cli.Views;

/// <summary>Prints one line and the run directory in the end, and nothing else.</summary>
internal sealed class QuietView(TextWriter output) : IRunView
{
    public int Width { get; init; } = 100;

    public ChartPainter? Painter => new PngRenderer();

    public void Phase(string name)
    {
    }

    public void Status(LiveStatus status)
    {
    }

    public void FaultEvent(double seconds, string text)
    {
    }

    public void Note(string text)
    {
    }

    public void Done(string summary, string? path, string? line = null) =>
        SummaryOutput.WriteLine(output, summary, path, line);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
