using Testbed.Client;
using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Provides the disk, power and clock faults that a built-in node simulates in its own process. The harness requests
/// them through the node's admin service.
/// </summary>
internal sealed class InProcessFaults(Cluster cluster)
{
    private const int Writes = 5;
    private const double NanosPerTick = 100;
    private const int PpmPerPercent = 10_000;
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(4);

    private TimeProvider Time => cluster.Options.Time;

    public IEnumerable<FaultProvider> Providers =>
    [
        new(FaultKinds.SlowDisk, SlowDownAsync, SpeedUpAsync) { Prepare = Allow },
        new(FaultKinds.DiskError, FailDiskAsync, StartAsync) { Prepare = Allow },
        new(FaultKinds.PowerOff, TakePowerAsync, StartAsync) { Prepare = Allow },
        new(FaultKinds.Clock, SetWrongAsync, SetRightAsync) { Prepare = Allow },
    ];

    private static Launch Allow(Launch launch) =>
        launch with { Arguments = [.. launch.Arguments.Union(["--allow-faults"])] };

    private NodeAdminClient AdminOf(int node) =>
        new(node, cluster.Site.Nodes[node].Address, cluster.Options.Certificates, Time);

    private Task<FaultEvidence> StartAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        cluster[node].EnsureRunningAsync(cancel);

    /// <summary>Slows the disk, waits until syncs are delayed, and reports the resulting write latency.</summary>
    private async Task<FaultEvidence> SlowDownAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        using var admin = AdminOf(node);
        var before = await admin.WritesAsync(cancel);
        var (delay, rate) = (SpanOf(fault[FaultKinds.SyncDelay]), (int)fault[FaultKinds.SyncRate]);
        var command = new FaultCommand { SyncTime = delay, SyncsPerSecond = rate };
        var held = (await admin.InjectAsync(command, cancel)).HeldSyncs;
        var limit = s_timeout + (delay * (Writes + 2));
        var sampling = fault.EvidenceTimeout(limit);
        LogWrites? first = null;
        for (var begun = Time.GetTimestamp(); Time.GetElapsedTime(begun) < limit;)
        {
            await Task.Delay(s_poll, Time, cancel);
            var now = await admin.WritesAsync(cancel);
            var needed = Time.GetElapsedTime(begun) < sampling ? Writes : 1;
            if (first is null)
            {
                var state = await admin.InjectAsync(new FaultCommand(), cancel);
                first = state.HeldSyncs > held ? now : null;
            }
            else if (now is not null && now.Count >= first.Count + needed)
            {
                return Text($"a write takes {now.Since(first).MeanMillis:F1} ms, {now.PerSecond(first):F0} per second")
                    + (before is { Count: > 0 } ? Text($"; before: {before.MeanMillis:F1} ms") : "")
                    + (rate > 0 ? Text($"; requested: {rate} syncs per second") : "")
                    + (delay > TimeSpan.Zero ? Text($"; requested: {delay.TotalMilliseconds:0.#} ms per sync") : "");
            }
        }

        _ = await SpeedUpAsync(fault, node, cancel);
        throw new NodeControlException(Text(
            $"n{node} issued too few writes within {limit.TotalSeconds:F0} s to be affected by the slow disk"));
    }

    private async Task<FaultEvidence> SpeedUpAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        using var admin = AdminOf(node);
        var now = await admin.InjectAsync(new FaultCommand { SyncTime = TimeSpan.Zero, SyncsPerSecond = 0 }, cancel);
        return Text($"disk speed restored; {now.HeldSyncs} syncs were delayed since the node started");
    }

    /// <summary>Makes the disk fail, and waits until the node exits on the first error.</summary>
    private async Task<FaultEvidence> FailDiskAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        using var admin = AdminOf(node);
        var (begun, isAsked, refusal) = (0L, false, (string?)null);
        try
        {
            var where = cluster[node].Running?.Where ?? "";
            var ended = await cluster[node].EndByAsync(BeginAsync, cancel);
            if (ended.Code != cluster.Options.System.BuiltIn?.DiskFailedCode)
            {
                cluster.ReportCrash(
                    Text($"n{node} exited unexpectedly during the disk fault, for an unrelated reason: {ended}"), node);
            }

            return new NodeKilled(ended, where).Then(
                Text($"{Time.GetElapsedTime(begun).TotalMilliseconds:F0} ms after its disk began to fail"));
        }
        catch (NodeControlException) when (isAsked)
        {
            if (refusal is null)
            {
                var harmless = new FaultCommand { FailingWrites = 0, FailingSyncs = 0 };
                _ = await admin.InjectAsync(harmless, cancel);
            }

            throw new NodeControlException(
                refusal ?? Text($"the disk error had no effect: n{node} did not write to disk and is still running"));
        }

        async Task BeginAsync()
        {
            (begun, isAsked) = (Time.GetTimestamp(), true);
            var injection = new FaultCommand
            {
                FailingWrites = (int)fault[FaultKinds.FailingWrites],
                FailingSyncs = (int)fault[FaultKinds.FailingSyncs],
            };
            try
            {
                _ = await admin.InjectAsync(injection, cancel);
            }
            catch (NodeControlException refused)
            {
                // The request also fails if the disk error makes the node exit before it can respond.
                refusal = refused.Message;
            }
        }
    }

    /// <summary>Simulates a power failure, kills the node, and reports how much of its log was lost.</summary>
    private async Task<FaultEvidence> TakePowerAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        using var admin = AdminOf(node);
        var loss = await admin.InjectAsync(new FaultCommand { PowerOff = SpanOf(fault[FaultKinds.Losing]) }, cancel);
        var killed = await cluster[node].KillAsync(cancel);
        return Text($"{loss.LostBytes} B were never synced and are lost")
            + (loss.TornBytes > 0 ? Text($", {loss.TornBytes} B of a torn write remain") : "") + $"; {killed}";
    }

    private async Task<FaultEvidence> SetWrongAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        using var admin = AdminOf(node);
        var (ahead, percent) = (SpanOf(fault[FaultKinds.Ahead]), fault[FaultKinds.Drift]);
        var right = await admin.ClockAsync(cancel);
        var injection = new FaultCommand { Ahead = ahead, FasterPpm = (int)(percent * PpmPerPercent) };
        _ = await admin.InjectAsync(injection, cancel);
        var wrong = await admin.ClockAsync(cancel);
        var found = new ClockWrong(wrong.Ahead - right.Ahead, ahead, 0, percent);

        // Keep measuring until the drift matches the request. A longer interval reduces the error from imprecise clock
        // readings on a busy machine.
        for (var begun = Time.GetTimestamp(); !found.DriftsAsAsked && Time.GetElapsedTime(begun) < s_timeout;)
        {
            await Task.Delay(fault.EvidenceTimeout(TimeSpan.FromSeconds(1), s_poll), Time, cancel);
            var later = await admin.ClockAsync(cancel);
            found = found with { PercentFaster = later.PercentFaster(wrong) };
        }

        if (found.IsAsAsked)
        {
            return found;
        }

        _ = await SetRightAsync(fault, node, cancel);
        throw new NodeControlException(Text($"the clocks of n{node} did not change as requested: {found}"));
    }

    private async Task<FaultEvidence> SetRightAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        using var admin = AdminOf(node);
        _ = await admin.InjectAsync(new FaultCommand { Ahead = TimeSpan.Zero, FasterPpm = 0 }, cancel);
        return new ClockRight((await admin.ClockAsync(cancel)).Ahead.Duration());
    }

    private static TimeSpan SpanOf(double nanos) => TimeSpan.FromTicks((long)(nanos / NanosPerTick));

    private static string Text(FormattableString text) => FormattableString.Invariant(text);
}
