using Testbed.Node.Server;

namespace Testbed.Tests.Unit.Node;

public sealed class ResponseBudgetTests
{
    private const int Mebibyte = 1024 * 1024;

    private readonly Clock _clock = new();
    private readonly ResponseBudget _room;

    public ResponseBudgetTests() => _room = new ResponseBudget(_clock);

    [Fact]
    public void Who_has_not_read_for_longest_makes_room_and_who_reads_stays()
    {
        var slowest = Reader(100, waits: true);
        _clock.Seconds = 1;
        var slow = Reader(100, waits: true);
        _clock.Seconds = 5;
        var fresh = Reader(30, waits: true);
        var idle = Reader(20, waits: false);
        Assert.True(_room.Has(6 * Mebibyte));
        Assert.False(slowest.IsCutOff);
        Assert.True(_room.Has(16 * Mebibyte));
        Assert.Equal((true, false, false, false),
            (slowest.IsCutOff, slow.IsCutOff, fresh.IsCutOff, idle.IsCutOff));
        // Its memory is not free yet, but will be: nobody else has to go for it.
        Assert.True(_room.Has(16 * Mebibyte));
        Assert.False(slow.IsCutOff);
    }

    [Fact]
    public void Without_anybody_who_is_stuck_there_is_no_room_until_somebody_has_read()
    {
        var reading = Reader(250, waits: true);
        Assert.False(_room.Has(16 * Mebibyte));
        Assert.False(reading.IsCutOff);
        _room.Waiting.Leave(reading.WaitingBytes);
        Assert.True(_room.Has(16 * Mebibyte));
    }

    private Stub Reader(int mebibytes, bool waits)
    {
        var reader = new Stub(mebibytes * Mebibyte, waits ? _clock.GetTimestamp() : null);
        _room.Enter(reader);
        _room.Waiting.Enter(reader.WaitingBytes);
        return reader;
    }

    private sealed class Stub(long bytes, long? since) : IAnswerReader
    {
        public long WaitingBytes => bytes;

        public long? WaitsSince => since;

        public bool IsCutOff { get; private set; }

        public void CutOff() => IsCutOff = true;
    }

    private sealed class Clock : TimeProvider
    {
        public int Seconds { get; set; }

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }
}
