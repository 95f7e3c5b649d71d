using Testbed.Harness.Runs;
using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Harness.Series;

/// <summary>
/// Wraps the view that displays a series of runs. Suppresses duplicate messages, and forwards the progress of
/// individual runs only if the wrapped view displays it.
/// </summary>
internal sealed class SeriesView(IRunView screen) : IRunView
{
    private readonly HashSet<string> _notes = [];

    public int Width => screen.Width;

    public ChartPainter? Painter => screen.Painter;

    public void RunBegins(RunDirectory directory, ulong seed) =>
        screen.Detail(FormattableString.Invariant($"run {directory.RunId}, seed {seed}"));

    public void Phase(string name)
    {
        if (screen.FollowsEachRun)
        {
            screen.Phase(name);
        }
    }

    public void Status(LiveStatus status)
    {
        if (screen.FollowsEachRun)
        {
            screen.Status(status);
        }
    }

    public void FaultEvent(double seconds, string text) =>
        screen.Detail(FormattableString.Invariant($"fault: {seconds:F1} s  {text}"));

    public void Note(string text)
    {
        // Lock, because the runs of a round may execute concurrently.
        lock (_notes)
        {
            if (_notes.Add(text))
            {
                screen.Note(text);
            }
        }
    }

    public void Detail(string text) => screen.Detail(text);

    public void Done(string summary, string? path, string? line = null) => screen.Done(summary, path, line);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
