using Testbed.Client;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Injectors;
using Testbed.Operations;

namespace Testbed.Harness.Series.Doctor;

/// <summary>Smoke-tests a store on the same cluster that a run would use, stopping at the first failed step.</summary>
internal sealed class StoreTrial(RunRequest request, Action<Diagnosis> report, CancellationToken cancel)
{
    private const int LinesOfOne = 12;
    private const int LinesOfEach = 4;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(10);

    private long _stepBegun;
    private TrialStep _step;
    private int? _node;
    private string? _crash;
    private string? _certificates;
    private bool _hasPassed;

    public StoreLimits Limits { get; } = new();

    /// <summary>The fault types that the caller may want to inject.</summary>
    public IReadOnlyList<FaultKind> Faults { get; init; } = FaultKinds.All;

    /// <summary>
    /// True to test only which features the store supports, for <c>harness hunt</c>. The read and restart
    /// checks are skipped, because full runs cover them and save the evidence of any failure.
    /// </summary>
    public bool IsForHunt { get; init; }

    /// <summary>The run with the facts known so far. The first step surveys an attached store.</summary>
    public SurveyedRun Run { get; private set; } = new(request, new StoreFacts(request.Store));

    private bool IsStarted => Run.Place.Kind != ClusterKind.Attach && Run.Store.Nodes > 0;

    private SystemDescription Store => Run.System;

    /// <summary>Runs all steps. Returns false if one failed.</summary>
    public async Task<bool> RunAsync()
    {
        var directory = Directory.CreateTempSubdirectory("testbed-doctor-").FullName;
        using var ownCertificates = Run.Place.Tls ? new CertificateDirectory() : null;
        _certificates = Run.Place.Certificates ?? ownCertificates?.Path;
        var options = Run.ForCluster() with
        {
            Certificates = _certificates,
            LogDirectory = Path.Combine(directory, "logs"), DataDirectory = Path.Combine(directory, "data"),
            Owner = "doctor", Warn = text => _crash ??= text,
            Progress = text => Say(Severity.Info, text),
        };
        try
        {
            await TryAsync(options);
            if (IsStarted && Store.BuiltIn is null)
            {
                var trial = new FaultTrial(Run.Store, Run.Place, options, Limits, report, cancel)
                {
                    Connect = Connect,
                    FaultOf = kind => Abilities.PlanOf(kind, request).Faults[0],
                };
                await trial.RunAsync(Faults);
            }

            return true;
        }
        catch (Exception e)
            when (e is ClusterStartException or NodeControlException or AttachException or UsageException)
        {
            // Read the logs only now: container logs are collected when the containers are removed.
            report(new(Severity.Fail, _crash ?? e.Message) { Step = _step, Logs = LastLines(options) });
            return false;
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private async Task TryAsync(ClusterOptions options)
    {
        await CheckProgramsAsync();
        await using var cluster = await StartAsync(options);
        cluster.UnexpectedExit += failure =>
            (_crash, _node) = (_crash ?? failure.What, failure.Node < 0 ? null : failure.Node);
        _step = TrialStep.Write;
        await using (var client = Connect(cluster))
        {
            var requests = new RequestTrial(client, Store.Launcher.StartTimeout / 2, request.Time, cancel);
            try
            {
                await TryRequestsAsync(cluster, requests);
            }
            finally
            {
                await (IsStarted ? Task.CompletedTask : RemoveKeysAsync(requests));
            }
        }

        if (IsStarted && !IsForHunt)
        {
            await RequireAsync(TrialStep.CleanUp, () => CleanUpAsync((Cluster)cluster), "all nodes and data were removed");
        }
    }

    private async Task TryRequestsAsync(ICluster cluster, RequestTrial requests)
    {
        await RequireAsync(TrialStep.Write, () => requests.WriteAsync('a'), "a value is stored");
        if (!IsForHunt)
        {
            await RequireAsync(TrialStep.Read, () => requests.ReadAsync('a'), "the value is read back, and an unwritten key is absent");
        }

        await OfferAsync(TrialStep.CompareAndSet, requests, () => requests.CompareAndSetAsync('b'),
            "succeeds on a match, and fails on a mismatch");
        await (Store.Client.CanScan
            ? OfferAsync(TrialStep.Scan, requests, () => requests.ScanAsync('a'), "finds the next key")
            : Skip(TrialStep.Scan, "not supported by this kind of client"));
        await OfferAsync(TrialStep.Delete, requests, () => requests.DeleteAsync('c'), "the key is absent afterwards");
        await WriteConcurrentlyAsync(requests);
        await FindLeaderAsync(cluster);

        // Restart the first and last nodes, which are the most likely to have different roles.
        foreach (var node in IsStarted && !IsForHunt ? new[] { cluster.Count - 1, 0 }.Distinct() : [])
        {
            await RestartAsync((Cluster)cluster, node, requests);
        }

        // Test transactions last. A client program that does not support them is marked as failed and cannot be
        // used again.
        if (Store.Client.CanTransact && Run.Store.Promises.Isolation is not null)
        {
            await OfferAsync(TrialStep.Transaction, requests, () => requests.TransactAsync('e'), "an append is committed");
        }

        _hasPassed = true;
    }

    /// <summary>Removes the test keys from a store that keeps running, also after a failed step or Ctrl-C.</summary>
    private async Task RemoveKeysAsync(RequestTrial requests)
    {
        var left = $"test keys with the prefix '{requests.Prefix}' remain in the store";
        if (!request.Data.CleansUp)
        {
            Tell(Severity.Info, left);
        }
        else if (await requests.DeleteAllAsync() is { } why)
        {
            Tell(Severity.Warn, $"{left}: {Store.Redact(why)}");
        }
        else if (_hasPassed && !IsForHunt)
        {
            Tell(Severity.Ok, "the test keys were deleted");
        }

        // The current step stays, since its failure may have yet to be reported.
        void Tell(Severity severity, string text) => report(new(severity, text) { Step = TrialStep.CleanUp });
    }

    private IKvClient Connect(ICluster cluster) => Store.Client.Connect(
        Run.ForClient(cluster) with { Certificates = _certificates }, Run.Store.Settings, cluster.FurtherAddresses);

    private async Task CheckProgramsAsync()
    {
        var image = Run.Place.Image;
        if (Run.Place.Kind == ClusterKind.Attach)
        {
            _step = TrialStep.Ready;
            Run = await RunPlanner.SurveyAsync(request, cancel);
            Say(Severity.Ok, "all attached nodes are ready");
            return;
        }

        var isImage = image is not null && Run.Place.Kind != ClusterKind.Process;
        Require(!isImage && Store.Launcher.Missing is { } missing ? OfficialImages.Offer(Store, missing) : null);
        Say(Severity.Ok, isImage ? "in the image " + image
            : Store.Launcher.Program is not { Length: > 0 } program ? "found"
            : program + (await Store.Launcher.VersionAsync(cancel) is { } version ? $" ({version})" : ""));
    }

    private async Task<ICluster> StartAsync(ClusterOptions options)
    {
        Begin(TrialStep.Start);
        try
        {
            var cluster = await ClusterFactory.StartAsync(Run.Place.Kind, options, cancel);
            SayUpTo(IsStarted ? TrialStep.Write : TrialStep.Start);
            return cluster;
        }
        catch (ClusterStartException e)
        {
            _node = e.Node;
            SayUpTo(e.Stage switch
            {
                StartStage.Ready => TrialStep.Ready,
                StartStage.Setup => TrialStep.Setup,
                _ => TrialStep.Start,
            });
            throw;
        }

        void SayUpTo(TrialStep reached)
        {
            for (; _step < reached; _step++)
            {
                Say(Severity.Ok, _step switch
                {
                    TrialStep.Start => $"{Run.Store.Name}, durability {Run.Store.Level.Word()}"
                        + (Run.Place.Kind == ClusterKind.Process && NodeUser.Of(Store.Launcher.User) is { } user ? $", as {user.Name}" : ""),
                    TrialStep.Ready => "every node passes its readiness probe",
                    _ => "the cluster is formed" + Took,
                });
            }
        }
    }

    private async Task WriteConcurrentlyAsync(RequestTrial requests)
    {
        Begin(TrialStep.Concurrency);
        var why = await requests.WriteConcurrentlyAsync();
        Require(_crash);
        if (why is null)
        {
            Say(Severity.Ok, $"{RequestTrial.Writers} clients can write at once");
            return;
        }

        Limits.WhyOneWriter = Store.Redact(why);
        Say(Severity.Warn, why + "; runs need --clients 1");
    }

    private async Task FindLeaderAsync(ICluster cluster)
    {
        Begin(TrialStep.Leader);
        if (!Store.Facts.HasLeader || cluster.Count == 0)
        {
            Say(Severity.Info, "no 'leader' probe is defined, so faults cannot target 'primary' or 'replica'");
            return;
        }

        var leader = await request.Time.PollAsync(Poll, ElectionTimeout - Elapsed, cancel)
            .UntilAsync(() => cluster.LeaderAsync(cancel), found => found is not null);
        if (leader is null)
        {
            Limits.WhyNoLeader = Store.Redact($"no node passed the 'leader' probe within {ElectionTimeout.Seconds} s"
                + (cluster.WhyNoLeader is { } why ? ": " + why : ""));
            Require(IsForHunt ? null : Limits.WhyNoLeader);
            Say(Severity.Warn, Limits.WhyNoLeader);
            return;
        }

        Say(Severity.Ok, LinkPlan.NodeName(leader.Value) + " is the primary");
    }

    private async Task RestartAsync(Cluster cluster, int node, RequestTrial requests)
    {
        Begin(TrialStep.Restart);
        _node = node;
        _ = await cluster.KillAsync(node, cancel);
        await cluster[node].CheckSilenceAsync(cancel);
        Require(_crash);
        _ = await cluster.StartAsync(node, cancel);

        // A built-in node serves before it has caught up. Wait, or the next kill could destroy the last copy.
        if (Store.BuiltIn is { } builtIn)
        {
            var serves = await request.Time.PollAsync(Poll, Store.Launcher.StartTimeout - Elapsed, cancel).UntilAsync(
                async () => await cluster.StatusAsync(node, cancel) is { } status && builtIn.Serves(status),
                isServing => isServing);
            Require(serves ? null : $"{cluster[node].Name} restarted but did not catch up");
        }

        Require(await requests.WriteAsync('d') is { } why ? "writes failed after the restart: " + why : null);
        var text = $"{cluster[node].Name} was killed and restarted, and writes succeed{Took}";

        // A lost value is only a warning here. A full run determines whether the loss violates the store's guarantees.
        var isKept = await requests.HoldsAsync('a') is null;
        Say(isKept ? Severity.Ok : Severity.Warn, isKept ? text : text + "; but an earlier value can no longer be read");
        Require(await requests.WriteAsync('a'));
        _node = null;
    }

    private static async Task<string?> CleanUpAsync(Cluster cluster)
    {
        await cluster.DisposeAsync();
        return cluster.Host.Leftover;
    }

    private async Task RequireAsync(TrialStep step, Func<Task<string?>> attempt, string success)
    {
        Begin(step);
        Require(await attempt() ?? _crash);
        Say(Severity.Ok, success);
    }

    /// <summary>Tests an operation that only some workloads need. A failure is only a warning.</summary>
    private async Task OfferAsync(TrialStep step, RequestTrial requests, Func<Task<string?>> attempt, string success)
    {
        Begin(step);
        var why = await attempt();
        if (why is not null && requests.WasRefused && step != TrialStep.Transaction)
        {
            // Retry once, since an election can cause a single error.
            why = await attempt();
        }

        Require(_crash);
        if (why is null)
        {
            Say(Severity.Ok, success);
            return;
        }

        Say(Severity.Warn, why + "; workloads that need it will fail");
        var type = step switch
        {
            TrialStep.CompareAndSet => OperationType.CompareAndSet,
            TrialStep.Scan => OperationType.Scan,
            TrialStep.Delete => OperationType.Delete,
            _ => OperationType.Append,
        };

        // In a hunt, keep an operation with a wrong result enabled, so that a run exposes the bug.
        if (requests.WasRefused || !IsForHunt)
        {
            Limits.Operations[type] = Store.Redact(why);
        }
    }

    private Task Skip(TrialStep step, string why)
    {
        Begin(step);
        Say(Severity.Info, why);
        return Task.CompletedTask;
    }

    private TimeSpan Elapsed => request.Time.GetElapsedTime(_stepBegun);

    private string Took => FormattableString.Invariant($" after {Elapsed.TotalSeconds:F1} s");

    private void Begin(TrialStep step)
    {
        _step = step;
        _stepBegun = request.Time.GetTimestamp();
    }

    private void Say(Severity severity, string text) => report(new(severity, text) { Step = _step });

    private static void Require(string? failure)
    {
        if (failure is not null)
        {
            throw new NodeControlException(failure);
        }
    }

    private List<(string Log, IReadOnlyList<string> Lines)> LastLines(ClusterOptions options) =>
    [
        .. from node in _node is { } one ? [one] : Enumerable.Range(0, Run.Store.Nodes)
           let name = LinkPlan.NodeName(node)
           let log = Store.Redact(LogTail.Read(Path.Combine(options.LogDirectory, name + ".log")))
           let lines = LogExcerpt.Of(log, _node is null ? LinesOfEach : LinesOfOne)
           where lines.Count > 0
           select (name, lines),
    ];
}
