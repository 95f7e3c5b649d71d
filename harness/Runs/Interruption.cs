namespace Testbed.Harness.Runs;

/// <summary>
/// Decides what Ctrl-C ends. It aborts the run, except during the measurement of a run with <c>--until-interrupted</c>,
/// where it ends only the load.
/// </summary>
internal sealed class Interruption : IDisposable
{
    private readonly CancellationTokenSource _run = new();
    private readonly CancellationTokenSource _load = new();
    private readonly CancellationTokenRegistration _registration;

    public Interruption(Func<bool> endsOnlyLoad, CancellationToken ctrlC) =>
        _registration = ctrlC.Register(() => (endsOnlyLoad() ? _load : _run).Cancel());

    public CancellationToken OfRun => _run.Token;

    public CancellationToken OfLoad => _load.Token;

    public void Dispose()
    {
        _registration.Dispose();
        _run.Dispose();
        _load.Dispose();
    }
}
