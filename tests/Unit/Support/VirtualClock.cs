using Microsoft.Extensions.Time.Testing;

namespace Testbed.Tests.Unit.Support;

/// <summary>
/// A fake clock that any thread may read. Reading a <see cref="FakeTimeProvider"/> also fires its due timers. That
/// would move a run's work to its recorder's thread, for which <see cref="VirtualTime"/> does not wait.
/// </summary>
public sealed class VirtualClock : TimeProvider
{
    private readonly FakeTimeProvider _timers = new();
    private long _elapsedTicks;

    public DateTimeOffset Start => _timers.Start;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override DateTimeOffset GetUtcNow() => Start.AddTicks(Volatile.Read(ref _elapsedTicks));

    public override long GetTimestamp() => GetUtcNow().Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _timers.CreateTimer(callback, state, dueTime, period);

    public void Advance(TimeSpan delta)
    {
        Interlocked.Add(ref _elapsedTicks, delta.Ticks);
        _timers.Advance(delta);
    }

    public void SetUtcNow(DateTimeOffset time) => Advance(time - GetUtcNow());
}
