using Microsoft.Extensions.Time.Testing;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Transport;

public sealed class FrameMemoryBudgetTests
{
    private const int Half = (int)(FrameMemoryBudget.LimitBytes / 2);

    private readonly FakeTimeProvider _time = new();
    private readonly FrameMemoryBudget _room;
    private readonly List<string> _aborted = [];

    public FrameMemoryBudgetTests() => _room = new FrameMemoryBudget(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_frame_without_room_waits_until_another_is_whole()
    {
        var first = await BegunAsync("first", Half);
        await BegunAsync("second", Half);
        var third = BegunAsync("third", Half);
        Assert.False(third.IsCompleted);
        first.Finish();
        _time.Advance(FrameMemoryBudget.StallTimeout / 2);
        await third;
        Assert.Equal(FrameMemoryBudget.LimitBytes, _room.Bytes);
        Assert.Empty(_aborted);
    }

    [Fact]
    public async Task A_frame_that_has_stalled_is_cut_off_only_when_room_is_wanted_and_a_trickle_is_no_progress()
    {
        var slow = await BegunAsync("slow", Half);
        var trickle = await BegunAsync("trickle", Half);
        _time.Advance(FrameMemoryBudget.StallTimeout * 10);
        await slow.GoOnAsync(Half, Limits.FrameTargetBytes, Cancel);
        await trickle.GoOnAsync(Half, Limits.FrameTargetBytes - 1, Cancel);
        Assert.Empty(_aborted);

        await BegunAsync("next", Half);
        Assert.False(BegunAsync("last", Half).IsCompleted);
        trickle.Dispose();
        Assert.Equal(["trickle"], _aborted);
        Assert.Equal(FrameMemoryBudget.LimitBytes, _room.Bytes);
    }

    [Fact]
    public async Task Only_small_frames_pass_one_that_waits()
    {
        await BegunAsync("first", Half + 1);
        Assert.False(BegunAsync("waits", Half).IsCompleted);
        Assert.False(BegunAsync("large", Limits.FrameTargetBytes + 1).IsCompleted);
        Assert.True(BegunAsync("small", Limits.FrameTargetBytes).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task One_more_than_may_wait_is_refused()
    {
        await BegunAsync("all", 2 * Half);
        var waiting = Enumerable.Range(0, FrameMemoryBudget.MaxWaiting)
            .Select(_ => BegunAsync("waits", Half)).ToList();
        var refused = await Assert.ThrowsAsync<StreamEndedException>(() => BegunAsync("one more", Half));
        Assert.Equal(StreamEnd.NoRoom, refused.End);
        Assert.DoesNotContain(waiting, frame => frame.IsCompleted);
    }

    [Fact]
    public async Task A_frame_that_ends_unfinished_counts_as_a_spike_once_and_a_whole_one_never()
    {
        (await BegunAsync("whole", Half)).Finish();
        (await BegunAsync("left", 100_000)).Dispose();
        Assert.Equal([100_000, 0], new[] { _room.TakeSpike(), _room.TakeSpike() });
    }

    private async Task<IncomingFrame> BegunAsync(string name, int bytes)
    {
        var frame = new IncomingFrame(() => _aborted.Add(name)) { Room = _room };
        await frame.GoOnAsync(bytes, 0, Cancel);
        return frame;
    }
}
