using Testbed.Client;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Planning;

namespace Testbed.Harness.Runs;

/// <summary>The writers that connect as applications do: for each request, or only once.</summary>
internal sealed record SideLoad(SideWrites Writes, FreshWriter? Fresh, KeptWriter? Kept)
{
    /// <summary>Returns null if the run has no such writer.</summary>
    /// <param name="connections">The number of connections that the writers may use at once.</param>
    /// <param name="options">The options of the load's client.</param>
    public static SideLoad? Of(
        StoreFacts store, int connections, SideWrites writes, KvClientOptions options,
        Func<KvClientOptions, IKvClient> connect, RunClock clock)
    {
        var (fresh, kept) = SideWritePlan.Share(store, connections);
        if (fresh + kept == 0)
        {
            return null;
        }

        // Without such addresses, Sentinels name the server.
        var addresses = store.FreshAddresses;
        KvClientOptions[] entrances =
            addresses.Count == 0 ? [options] : [.. addresses.Select(address => options with { Nodes = [address] })];
        return new SideLoad(
            writes,
            fresh == 0 ? null : new FreshWriter(writes, options with { Nodes = addresses }, fresh, connect, clock),
            kept == 0 ? null : new KeptWriter(writes, entrances, connect, clock));
    }

    /// <summary>Writes until the load ends.</summary>
    /// <param name="written">Receives the keys at the end, when the load no longer changes it.</param>
    public async Task RunAsync(Task load, long measuredFromNanos, WrittenKeys written)
    {
        await Task.WhenAll(
            Fresh?.RunAsync(load, measuredFromNanos) ?? Task.CompletedTask,
            Kept?.RunAsync(load, measuredFromNanos) ?? Task.CompletedTask);
        written.SetDistant(SideWrites.FirstKey, Writes.Count);
    }
}
