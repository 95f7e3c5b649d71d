using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Runs;

/// <summary>Waits for the running nodes of an external store, and reads their roles and configuration.</summary>
internal static class ExternalAttachment
{
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(20);

    public static Task<RunOptions> ResolveAsync(RunOptions options, CancellationToken cancel) =>
        ResolveAsync(options, discovers: true, cancel);

    private static async Task<RunOptions> ResolveAsync(RunOptions options, bool discovers, CancellationToken cancel)
    {
        var store = TitleOf(options.Spec, options.System);
        var probe = options.System.CreateProbe(NodePlace.Of(options.AttachTo));
        using var connections = probe as IDisposable;
        options = await MemberDiscovery.KeepReadyAsync(options, store, probe, cancel);
        var cluster = options.Cluster with { Level = options.Spec.Find(Flags.Level) };
        if (options.System is not { File: { } file } system || probe is not ExternalProbe external)
        {
            return options.With(options.Context with { RunningCluster = cluster });
        }

        cluster = cluster with { Attached = FoundConfiguration.Of([], external.ProvenSecurity) };
        if (file.Client.Kind.OpenQueries is not null)
        {
            var named = options.AttachTo;
            if (discovers)
            {
                options = await MemberDiscovery.CompleteAsync(options, store, external, cancel);
            }

            if (!options.AttachTo.SequenceEqual(named))
            {
                return await ResolveAsync(options, discovers: false, cancel);
            }

            cluster = await SurveyAsync(cluster, options.Spec, file, external, cancel);

            // The survey replaces the notes on the configuration.
            var discovered = options.Context.RunningCluster?.Notes ?? [];
            cluster = cluster with { Notes = [.. discovered.Union(cluster.Notes)] };
        }

        var distance = await Distance.MeasureAsync(cluster, system.Client, external, cancel);
        cluster = cluster with { System = system.WithRoundTrip(distance?.Farthest ?? TimeSpan.Zero) };
        return options.With(options.Context with { RunningCluster = cluster, Distance = distance });
    }

    private static string TitleOf(RunSpec spec, SystemDescription system) =>
        NodeChoice.InferredTitle(spec) ?? system.Facts.Title;

    private static async Task<ResolvedCluster> SurveyAsync(
        ResolvedCluster cluster, RunSpec spec, SystemFile file, ExternalProbe probe, CancellationToken cancel)
    {
        List<string> notes = [];
        List<Caveat> caveats = [];
        List<NodeSurvey> surveys = [];
        Dictionary<string, string> primaries = [];
        Dictionary<string, NodeSurvey> standbys = [];
        foreach (var address in cluster.AttachTo)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(SilenceTimeout);
            try
            {
                var survey = await probe.SurveyAsync(address, limit.Token);
                caveats.AddRange(survey?.Caveats.Select(caveat => caveat with { Why = Shown(caveat.Why) }) ?? []);
                surveys.AddRange(survey is null ? [] : [survey]);
                if (survey?.WriteGroup is { } group)
                {
                    primaries.TryAdd(group, address);
                }
                else if (survey is not null)
                {
                    standbys[address] = survey;
                }
            }
            catch (StoreFaultException e) when (e.Fault.Mistake is { } mistake)
            {
                var store = TitleOf(spec, cluster.System);
                throw new AttachException($"cannot attach to {store} at {address}: {Shown(mistake)}");
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                cancel.ThrowIfCancellationRequested();
                notes.Add($"WARNING: the role and configuration of {address} are unknown: {Shown(e.GetBaseException().Message)}");
            }
        }

        if (primaries.Count > 1)
        {
            // Another store that speaks the same protocol may have its own way to replicate between writable nodes.
            var nodes = string.Join(" and ", primaries.Values);
            UsageException.ThrowIf(file.Path is null || file.Like is not null || file.IncludesFiles,
                $"--nodes: {nodes} are separate primaries, since each accepts writes; name one primary and its read-only replicas",
                Flags.Nodes);
            notes.Add($"WARNING: {nodes} each accept writes, and may be separate primaries");
        }

        var down = (spec.Get(Flags.Nodes)?.Addresses ?? []).Except(cluster.AttachTo).ToList();
        if (standbys.Count == cluster.AttachTo.Count && down.Count > 0)
        {
            throw new AttachException(
                $"only replicas respond, and no node became ready at {string.Join(" or ", down)}; is the primary up?");
        }

        var primary = standbys.Values.Select(survey => survey.Primary).FirstOrDefault(named => named is not null);
        if (standbys.Count == cluster.AttachTo.Count && primary is not null && !standbys.ContainsKey(primary))
        {
            throw new UsageException($"--nodes names only replicas; add their primary, {Shown(primary)}", Flags.Nodes);
        }

        foreach (var (arbiter, _) in standbys.Where(each => each.Value.IsArbiter))
        {
            // Fault commands refer to nodes by their position.
            UsageException.ThrowIf(file.Faults.Count > 0 || cluster.Nodes == 1,
                $"--nodes: {arbiter} is an arbiter; name only the nodes that hold data", Flags.Nodes);
            notes.Add($"{arbiter} is left out, because it is an arbiter and holds no data");
            cluster = cluster with { AttachTo = [.. cluster.AttachTo.Except([arbiter])], Nodes = cluster.Nodes - 1 };
        }

        notes.AddRange(surveys.Select(survey => survey.Doubt).OfType<string>().Distinct());
        var attached = FoundConfiguration.Of(surveys, probe.ProvenSecurity);
        cluster = cluster with { Caveats = [], Notes = notes, Attached = attached };
        return cluster.Weakened([.. caveats.Distinct()], spec);

        string Shown(string text) => ErrorPhrases.Printable(cluster.System.Redact(text));
    }
}
