namespace Testbed.Clients.Connections;

/// <summary>Cancels its token when a timeout passes on the given clock, or when another token is cancelled.</summary>
internal sealed class TimeLimit : CancellationTokenSource
{
    private readonly CancellationTokenRegistration _link;

    public TimeLimit(TimeSpan timeout, TimeProvider time, CancellationToken cancel = default)
        : base(timeout, time) =>
        _link = cancel.UnsafeRegister(static limit => ((TimeLimit)limit!).Cancel(), this);

    /// <summary>Replaces the timeout with one that begins now, unless the token is already cancelled.</summary>
    public void Restart(TimeSpan timeout) => CancelAfter(timeout);

    protected override void Dispose(bool disposing)
    {
        _link.Dispose();
        base.Dispose(disposing);
    }
}
