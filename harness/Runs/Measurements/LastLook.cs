using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>Finds the state in which a run with faults leaves a user's store.</summary>
internal sealed class LastLook(ICluster cluster, NodeSampler sampler, RunClock clock, RoleRules rules)
{
    /// <summary>The time that a store gets to repair itself, for example by demoting a restarted primary.</summary>
    private const long PatienceNanos = 10_000_000_000;

    /// <summary>After Ctrl-C the user is waiting.</summary>
    private const long InterruptedPatienceNanos = 3_000_000_000;

    private const long PollNanos = 250_000_000;

    /// <param name="before">The sample of each node before the run.</param>
    /// <param name="interruption">Shortens the wait, but does not prevent the look.</param>
    public async Task<FinalState> TakeAsync(IReadOnlyList<NodeRow> before, CancellationToken interruption)
    {
        await cluster.UndoFaultsAsync();
        var begun = clock.NowNanos;
        return await clock.PollAsync(PollNanos, PatienceNanos, CancellationToken.None).UntilAsync(
            async () =>
            {
                await sampler.SampleAsync(CancellationToken.None);
                return FinalStates.Of(sampler.Roles.Timeline, rules, before, sampler.Last);
            },
            state => !state.NeedsAttention
                || (interruption.IsCancellationRequested && clock.NowNanos - begun >= InterruptedPatienceNanos));
    }
}
