using Testbed.Evaluation;
using Testbed.Harness.Load;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Measurements;

namespace Testbed.Harness.Runs.EarlyStops;

/// <summary>
/// Stops the load while enough memory and disk space remain for the final read, the check and the report.
/// </summary>
internal sealed class CapacityWatch(
    LoadSettings settings, Func<string, MachineCapacity> roomOf, LoadGenerator load, RunRecording recording)
{
    private const long IntervalNanos = 250_000_000;

    /// <summary>The number of intervals for which the load may continue after the last successful check.</summary>
    private const int IntervalsToStop = 4;

    /// <summary>
    /// The bytes that the final read adds to the history per key: two lines, assumed to be uncompressed.
    /// </summary>
    private const int FinalReadBytesPerKey = 200;

    // RunSize gives lower bounds. These factors convert them to upper bounds.
    private const double ScratchFactor = 2.2;
    private const double MemoryFactor = 2;

    /// <summary>Logs smaller than this are not reported as filling the disk.</summary>
    private const long MinLargeLogBytes = 1 << 20;

    private long _lastFilledBytes;

    /// <summary>Returns a warning for each log that is larger than the remaining disk space.</summary>
    public static IEnumerable<string> WarningsOfLogs(string directory, MachineCapacity room)
    {
        if (room.FreeDiskBytes is not { } free || !Directory.Exists(directory))
        {
            return [];
        }

        return new DirectoryInfo(directory).GetFiles()
            .Where(log => log.Length > Math.Max(free, MinLargeLogBytes))
            .Select(log => $"WARNING: logs/{log.Name} is filling the disk: it takes {Units.Bytes(log.Length)}, and "
                + $"{Units.Bytes(free)} are free; reduce the store's logging, or choose another disk with --results");
    }

    /// <summary>
    /// Cancels <paramref name="end"/> and returns the reason if memory or disk space runs low. Returns null if the load
    /// ends first.
    /// </summary>
    public async Task<string?> WatchAsync(Task running, CancellationTokenSource end)
    {
        var before = Sample();
        while (true)
        {
            var pause = recording.Clock.DelayUntilAsync(recording.Clock.NowNanos + IntervalNanos, end.Token);
            await Task.WhenAny(running, pause);
            if (running.IsCompleted || end.IsCancellationRequested)
            {
                return null;
            }

            var now = Sample();
            if (Shortage(before, now) is { } shortage)
            {
                await end.CancelAsync();
                return shortage;
            }

            before = now;
        }
    }

    private Usage Sample() => new(roomOf(recording.DirectoryPath.FullPath), recording.History.Written / 2);

    private string? Shortage(Usage before, Usage now)
    {
        var keys = load.WrittenKeyCount;
        var operations = now.Operations + (IntervalsToStop * (now.Operations - before.Operations));
        var size = new RunSize(settings, load.Spec, keys, operations + keys);
        if (size.MemoryBytes * MemoryFactor > now.Room.MemoryBytes)
        {
            return $"checking a longer history would not fit into {Units.Bytes(now.Room.MemoryBytes)} of memory";
        }

        if (now.Room.FreeDiskBytes is not { } free)
        {
            return null;
        }

        // Nodes and other programs may fill the same disk. Use the smaller growth of the last two intervals, so that
        // one large file is not mistaken for a trend.
        var filled = Math.Max(0, (before.Room.FreeDiskBytes ?? free) - free);
        var filling = IntervalsToStop * Math.Min(filled, _lastFilledBytes);
        _lastFilledBytes = filled;
        var needed = (size.ScratchBytes * ScratchFactor) + (keys * FinalReadBytesPerKey) + RunNeeds.ReserveBytes;
        return free - filling < needed
            ? $"the last {Units.Bytes(free)} on the results disk were needed to finish the run" : null;
    }

    private sealed record Usage(MachineCapacity Room, long Operations);
}
