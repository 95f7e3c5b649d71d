using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using Testbed.Harness.Load;

namespace Testbed.Benchmarks.Peers;

/// <summary>Sends a cell's load through a driver, and does nothing else but to note the times.</summary>
internal sealed class BareLoop(PeerCell cell)
{
    private readonly ConcurrentQueue<double> _readMicros = new();
    private readonly byte[] _value = new byte[cell.ValueBytes];
    private long _from = long.MaxValue;
    private long _until = long.MaxValue;
    private long _operations;

    public async Task<Measurement> MeasureAsync(Func<Task<BareSession>> open)
    {
        Random.Shared.NextBytes(_value);
        List<BareSession> sessions = [];
        try
        {
            while (sessions.Count < cell.Clients)
            {
                sessions.Add(await open());
            }

            await Task.WhenAll(sessions.Select(async (session, first) =>
            {
                for (var key = first; key < cell.Records; key += sessions.Count)
                {
                    await session.PutAsync(key, _value);
                }
            }));
            return await RunAsync(sessions);
        }
        finally
        {
            sessions.ForEach(session => session.Owned?.Dispose());
        }
    }

    /// <summary>Returns the smallest of the sorted values that the given share of them does not exceed.</summary>
    public static double Percentile(double[] sorted, double share) =>
        sorted[(int)Math.Ceiling(share * sorted.Length) - 1];

    private async Task<Measurement> RunAsync(List<BareSession> sessions)
    {
        _from = Stopwatch.GetTimestamp() + (PeerCell.WarmupSeconds * Stopwatch.Frequency);
        _until = _from + (PeerCell.MeasuredSeconds * Stopwatch.Frequency);
        var running = cell.Rate is null ? Task.WhenAll(sessions.Select(session => Task.Run(() => LoopAsync(session))))
            : Task.Factory.StartNew(
                () => Pace(sessions), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .Unwrap();
        await Task.Delay(TimeSpan.FromSeconds(PeerCell.WarmupSeconds));
        var before = Environment.CpuUsage.TotalTime;
        await running;
        var cpu = Environment.CpuUsage.TotalTime - before;
        double[] sorted = [.. _readMicros.Order()];
        return new Measurement(
            (double)_operations / PeerCell.MeasuredSeconds, Percentile(sorted, 0.5), Percentile(sorted, 0.99),
            cpu.TotalMicroseconds / _operations);
    }

    private async Task LoopAsync(BareSession session)
    {
        for (var now = Stopwatch.GetTimestamp(); now < _until; now = Stopwatch.GetTimestamp())
        {
            await SendAsync(session, now);
        }
    }

    /// <summary>Sends each operation when it is due, and counts its latency from then, as the harness does.</summary>
    private Task Pace(List<BareSession> sessions)
    {
        // As in the harness's pools, the session that was used last is used again.
        var idle = new ConcurrentStack<BareSession>(sessions);
        var free = Channel.CreateUnbounded<bool>();
        sessions.ForEach(_ => free.Writer.TryWrite(true));
        using var sleeper = new PreciseSleeper();
        List<Task> sent = [];
        for (var due = Stopwatch.GetTimestamp(); due < _until; due += Gap())
        {
            while (Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due) is { Ticks: > 0 } wait)
            {
                sleeper.Sleep((long)wait.TotalNanoseconds);
            }

            sent.Add(SendOnIdleAsync(due));
        }

        return Task.WhenAll(sent);

        long Gap() => (long)(-Math.Log(1 - Random.Shared.NextDouble()) * Stopwatch.Frequency / cell.Rate!.Value);

        async Task SendOnIdleAsync(long due)
        {
            await free.Reader.ReadAsync();
            var session = idle.TryPop(out var warmest) ? warmest : throw new UnreachableException();
            try
            {
                await SendAsync(session, due);
            }
            finally
            {
                idle.Push(session);
                free.Writer.TryWrite(true);
            }
        }
    }

    private async Task SendAsync(BareSession session, long begun)
    {
        var key = Random.Shared.Next(cell.Records);
        var isRead = Random.Shared.Next(100) < cell.ReadPercent;
        if (!isRead)
        {
            // InnoDB and MongoDB skip an update that changes nothing.
            byte[] value = [.. _value];
            BitConverter.TryWriteBytes(value, begun);
            await session.PutAsync(key, value);
        }
        else if (await session.GetAsync(key) != cell.ValueBytes)
        {
            throw new InvalidOperationException("a bare client did not read the whole value");
        }

        if (begun < _from)
        {
            return;
        }

        Interlocked.Increment(ref _operations);
        if (isRead)
        {
            _readMicros.Enqueue(Stopwatch.GetElapsedTime(begun).TotalMicroseconds);
        }
    }
}
