using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// The view for one of several concurrent runs. Serializes calls to the shared view, which shows only one run's
/// progress.
/// </summary>
internal sealed class SideView(IRunView view, Lock screen, bool showsProgress) : IRunView
{
    public void RunBegins(RunDirectory directory, ulong seed) => Show(() => view.RunBegins(directory, seed));

    public void Phase(string name) => Show(() => view.Phase(name), showsProgress);

    public void Status(LiveStatus status) => Show(() => view.Status(status), showsProgress);

    public void FaultEvent(double seconds, string text) => Show(() => view.FaultEvent(seconds, text));

    public void Note(string text) => Show(() => view.Note(text));

    public void Detail(string text) => Show(() => view.Detail(text));

    public void Done(string summary, string? path, string? line = null) =>
        Show(() => view.Done(summary, path, line));

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private void Show(Action call, bool isShown = true)
    {
        if (isShown)
        {
            lock (screen)
            {
                call();
            }
        }
    }
}
