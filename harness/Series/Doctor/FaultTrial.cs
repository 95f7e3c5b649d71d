using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Injectors;

namespace Testbed.Harness.Series.Doctor;

/// <summary>
/// Tests whether link and disk faults can be injected, which depends on how the store uses the network and disk. The
/// store's reaction is not checked. Both families of faults change how nodes start, so each gets a new cluster.
/// </summary>
internal sealed class FaultTrial(
    StoreSetup store, Placement place, ClusterOptions options, StoreLimits limits, Action<Diagnosis> report,
    CancellationToken cancel)
{
    private static readonly FaultKind[] OnLinks = [.. FaultKinds.All.Where(kind => kind.NeedsLinkProxy)];

    public required Func<ICluster, IKvClient> Connect { get; init; }

    /// <summary>Plans one fault of a kind, with default arguments.</summary>
    public required Func<FaultKind, PlannedFault> FaultOf { get; init; }

    public async Task RunAsync(IReadOnlyList<FaultKind> wanted)
    {
        var canPartition = store.Nodes > 1 && FaultSupport.WhyNot(FaultKinds.Partition, store, place) is null;
        Sample link = canPartition
            ? new(TrialStep.LinkFault, FaultKinds.Partition, [.. OnLinks.Where(kind => !kind.Links!.Clients)])
            : new(TrialStep.LinkFault, FaultKinds.Isolate, OnLinks);
        await TryAsync(wanted.Any(OnLinks.Contains) ? [link] : []);

        Sample[] disk =
        [
            new(TrialStep.SlowDisk, FaultKinds.SlowDisk, [FaultKinds.SlowDisk, FaultKinds.DiskError]),
            new(TrialStep.PowerOff, FaultKinds.PowerOff, [FaultKinds.PowerOff]),
        ];
        await TryAsync([.. disk.Where(sample => wanted.Any(sample.StandsFor.Contains))]);
    }

    private async Task TryAsync(List<Sample> samples)
    {
        samples.RemoveAll(sample => FaultSupport.WhyNot(sample.Kind, store, place) is not null);
        if (samples.Count == 0)
        {
            return;
        }

        try
        {
            var prepared = options with { Faults = [.. samples.Select(sample => sample.Kind)] };
            await using var cluster = await ClusterFactory.StartAsync(place.Kind, prepared, cancel);
            await using var client = Connect(cluster);
            var requests = new RequestTrial(client, store.System.Launcher.StartTimeout / 2, options.Time, cancel);
            if (await requests.WriteAsync('a') is { } why)
            {
                throw new ClusterStartException("all writes failed: " + why);
            }

            foreach (var sample in samples)
            {
                var injection = InjectAsync(sample, cluster, requests.LastNode ?? 0);
                await Task.WhenAll(injection, requests.WriteDuringAsync(injection));
            }
        }
        catch (ClusterStartException e)
        {
            samples.ForEach(sample => RuleOut(
                sample.WithAllLinks, $"the cluster failed when started with {sample.Kind} injection enabled: {e.Message}"));
        }
    }

    private async Task InjectAsync(Sample sample, ICluster cluster, int writtenNode)
    {
        // Target the leader if there is one, because it always has network traffic and fsync calls to intercept.
        var node = await cluster.LeaderAsync(cancel) ?? writtenNode;
        var fault = FaultOf(sample.Kind);
        string? failure = null;
        FaultEvidence? evidence = null;
        try
        {
            evidence = await cluster.InjectAsync(fault, node, cancel);
            if (!sample.Kind.EndsNode)
            {
                Task healing = cluster.HealAsync(fault, node, cancel);
                await healing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (NodeControlException e)
        {
            failure = e.Message;
        }

        if (cluster.Flaws is [var bypass, ..])
        {
            RuleOut(sample.WithAllLinks, bypass.Detail);
        }
        else if (failure is not null)
        {
            RuleOut(sample, failure);
        }
        else
        {
            report(new(Severity.Ok, $"{sample.Kind} n{node}: {evidence}") { Step = sample.Step });
        }
    }

    private void RuleOut(Sample sample, string why)
    {
        why = store.System.Redact(why);
        report(new(Severity.Warn, why) { Step = sample.Step });
        foreach (var kind in sample.StandsFor)
        {
            limits.Faults[kind] = "in the smoke test, " + why;
        }
    }

    /// <param name="StandsFor">The fault types that are marked unsupported if this test fault has no effect.</param>
    private sealed record Sample(TrialStep Step, FaultKind Kind, IReadOnlyList<FaultKind> StandsFor)
    {
        /// <summary>
        /// A copy of this test that marks all link faults unsupported if it fails. Use it for failures that affect
        /// every link, such as a bypassed proxy. A lack of traffic between nodes does not rule out faults on client
        /// links.
        /// </summary>
        public Sample WithAllLinks => Kind.NeedsLinkProxy ? this with { StandsFor = OnLinks } : this;
    }
}
