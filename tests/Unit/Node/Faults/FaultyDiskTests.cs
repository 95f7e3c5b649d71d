using System.Diagnostics;
using Testbed.Log;
using Testbed.Node.Faults;
using Testbed.Protos.V1;
using Testbed.Tests.Unit.Log;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Node;

/// <summary>A disk that is told to be bad, under the log that nodes have.</summary>
public sealed class FaultyDiskTests
{
    private static readonly LogOptions s_synced = new() { SegmentBytes = 1 << 20, PrefillBytes = 8192 };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void With_the_power_goes_what_was_never_synced_and_nothing_else()
    {
        var (torn, whole) = (0, 0);
        for (var seed = 0UL; seed < 40; seed++)
        {
            var real = new MemoryLogDirectory();
            var disk = Disk(real, seed: seed);
            var expected = new List<string>();
            using var log = WriteAheadLog.Open(disk, s_synced, LogTests.Ignore);
            for (var i = 0; i < 5; i++)
            {
                LogTests.Append(log, expected, records: 2, payloadBytes: 300);
            }

            var before = log.Bytes;
            log.Write(LogTests.Group(3, 900));
            disk.BeginPowerFailure();
            var loss = disk.LosePower();
            Assert.Equal(log.Bytes - before, loss.LostBytes + loss.TornBytes);
            Assert.True(loss.LostBytes > 0, $"seed {seed}");
            Assert.Equal(expected, LogTests.Read(real));
            _ = loss.TornBytes > 0 ? torn++ : whole++;
        }

        Assert.True(torn > 5, $"{torn} of {torn + whole} writes were torn");
    }

    [Fact]
    public async Task A_sync_that_begins_while_the_power_fails_never_succeeds()
    {
        var real = new MemoryLogDirectory();
        var disk = Disk(real);
        using var log = WriteAheadLog.Open(disk, s_synced, LogTests.Ignore);
        disk.BeginPowerFailure();
        log.Write(LogTests.Group(1, 10));
        var sync = Task.Run(log.Sync, Cancel);
        disk.LosePower();
        Wording.Hold((await Assert.ThrowsAsync<IOException>(() => sync)).Message);
        Assert.Empty(LogTests.Read(real));
    }

    [Fact]
    public void Where_nothing_is_synced_the_last_moment_is_lost()
    {
        var real = new MemoryLogDirectory();
        var disk = Disk(real, isSynced: false);
        var options = s_synced with { WriteIsDurable = true, PrefillBytes = 0 };
        using var log = WriteAheadLog.Open(disk, options, LogTests.Ignore);
        log.Write(LogTests.Group(2, 100));
        log.Mark(sync: false);
        var before = log.Bytes;
        disk.BeginPowerFailure();
        log.Write(LogTests.Group(3, 100));
        log.Write(LogTests.Group(4, 100));
        log.Mark(sync: false);
        var loss = disk.LosePower();
        Assert.Equal(log.Bytes - before, loss.LostBytes + loss.TornBytes);
        Assert.Equal(2, LogTests.Read(real).Count);
    }

    [Fact]
    public void So_many_writes_and_syncs_fail_as_were_told_to()
    {
        var disk = Disk(new MemoryLogDirectory());
        using var file = disk.Open("a");
        disk.Obey(new HarmRequest { FailingWrites = 2, FailingSyncs = 1 });
        Wording.Hold(Assert.Throws<IOException>(() => file.Write(0, "x"u8)).Message);
        Assert.Throws<IOException>(() => file.Write(0, "x"u8));
        file.Write(0, "x"u8);
        Assert.Throws<IOException>(file.Sync);
        file.Sync();
        disk.Obey(new HarmRequest { FailingWrites = 9 });
        disk.Obey(new HarmRequest { FailingWrites = 0 });
        file.Write(0, "x"u8);
    }

    [Fact]
    public void A_slow_disk_takes_its_time_for_each_sync_and_does_no_more_of_them_in_a_second()
    {
        var disk = Disk(new MemoryLogDirectory());
        using var file = disk.Open("a");
        file.Sync();
        Assert.Equal(0, disk.HeldSyncs);

        disk.Obey(new HarmRequest { SyncMicros = 15_000 });
        Assert.True(TimeOf(file.Sync, times: 2) >= TimeSpan.FromMilliseconds(30));
        Assert.Equal(2, disk.HeldSyncs);

        disk.Obey(new HarmRequest { SyncMicros = 0, SyncsPerSecond = 100 });
        file.Sync();
        Assert.True(TimeOf(file.Sync, times: 3) >= TimeSpan.FromMilliseconds(20));
        disk.Obey(new HarmRequest { SyncsPerSecond = 0 });
        var held = disk.HeldSyncs;
        file.Sync();
        Assert.Equal(held, disk.HeldSyncs);
    }

    [Fact]
    public async Task A_sync_under_way_ends_when_the_disk_is_quick_again()
    {
        var time = new StoppedTime();
        var disk = Disk(new MemoryLogDirectory(), time: time);
        using var file = disk.Open("a");
        disk.Obey(new HarmRequest { SyncMicros = uint.MaxValue });
        var sync = Task.Run(file.Sync, Cancel);

        // The sync reads the clock under the disk's lock, and releases that lock only when it begins to wait.
        await time.Read.Task.WaitAsync(TimeSpan.FromSeconds(20), Cancel);
        disk.Obey(new HarmRequest { SyncMicros = 0 });

        await sync.WaitAsync(TimeSpan.FromSeconds(20), Cancel);
        Assert.Equal(1, disk.HeldSyncs);
    }

    private static FaultyDisk Disk(
        MemoryLogDirectory real, bool isSynced = true, ulong seed = 1, TimeProvider? time = null) =>
        new(real, isSynced, new SplitMix64(seed), timeout: TimeSpan.Zero, time ?? TimeProvider.System);

    private static TimeSpan TimeOf(Action act, int times)
    {
        var begun = Stopwatch.GetTimestamp();
        for (var i = 0; i < times; i++)
        {
            act();
        }

        return Stopwatch.GetElapsedTime(begun);
    }

    private sealed class StoppedTime : TimeProvider
    {
        public TaskCompletionSource Read { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override long GetTimestamp()
        {
            Read.TrySetResult();
            return 0;
        }
    }
}
