using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Attached.Containers;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Topologies;

internal enum Flaw { WrongStatement, WrongNode, MisleadingCommand }

internal sealed record Defect(Flaw Flaw, string What);

/// <summary>Compares the typed results of a run with what happened in the model.</summary>
internal sealed class TopologyJudge(Attempt attempt)
{
    private readonly Summary _summary = attempt.Run!.Summary;
    private readonly Topology _topology = attempt.Network.Topology;
    private readonly List<ModelServer> _nodes = attempt.Project.Nodes;
    private readonly List<Defect> _findings = [];

    /// <summary>
    /// True if the load went the application's way or, without one, a way that follows an elected successor.
    /// </summary>
    public bool HasBestEntrance =>
        Cluster.Database == _topology.Main && !WarnsOfBypass
        && (_topology.Application is not null || !MissesSuccessor);

    private ModelCluster Cluster => _nodes[0].Cluster;

    private Hit? Hit => attempt.Project.Hits.FirstOrDefault();

    private bool WarnsOfBypass => attempt.Text.Contains(" of web names ", StringComparison.Ordinal);

    private RunHeadline Headline => field ??= RunHeadline.Of(new RunAnalysis(attempt.Run!.Run));

    /// <summary>The other server that acknowledged writes of the victim's shard during the fault, or null.</summary>
    private ModelServer? Substitute => Cluster.Acknowledged.FindLast(write =>
        write.At > Hit!.At && write.At < Hit.HealedAt && write.Server != Hit.Server
            && write.Server.Member.Shard == Hit.Server.Member.Shard).Server;

    /// <summary>True if the load never wrote to the successor of a primary that it had used.</summary>
    private bool MissesSuccessor => Cluster.Promotions is [var (_, successor)]
        && Cluster.Acknowledged.Exists(write => write.Server == Hit!.Server)
        && !Cluster.Acknowledged.Exists(write => write.Server == successor);

    public static IEnumerable<Defect> OfPlan(FoundContainers planned, ModelNetwork network)
    {
        var ids = planned.Nodes.Select(node => network.ContainerOf(node.Id).Id).ToHashSet();
        var isDatabase = network.Clusters.Exists(cluster =>
            !cluster.Database.IsStateKeeper && ids.SetEquals(MembersOf(cluster).Select(each => each.Container.Id)));
        return isDatabase ? [] : [new(Flaw.MisleadingCommand, "an alternative does not lead to a database")];
    }

    public List<Defect> Findings()
    {
        JudgeSearch();
        JudgeFault();
        JudgeData();
        JudgeVerdict();
        JudgeWording();
        if (_summary.Failovers?.Attempts is [var failover] && Hit is { } hit)
        {
            JudgeFailover(failover, hit);
        }

        return _findings;
    }

    private static IEnumerable<ModelServer> MembersOf(ModelCluster cluster) =>
        cluster.Servers.Where(each => each.Member.HoldsData || each.Member.Part == Part.Arbiter);

    private void JudgeSearch()
    {
        Expect(_nodes.ToHashSet().SetEquals(MembersOf(Cluster)), "the nodes are not the members of one database");
        Expect(!Cluster.Database.IsStateKeeper, "it tests Patroni's etcd", Flaw.MisleadingCommand);
        Expect(!attempt.Text.Contains("pw-of-", StringComparison.Ordinal), "a password is printed");
        foreach (var (container, node) in attempt.Run!.Run.Manifest.Containers!.Zip(_nodes))
        {
            var wasPrimary = node.Member.Source is null
                || (Cluster.Database.Layout == Layout.Circle && !node.Member.IsReadOnly);
            Expect(container.Role is null || container.Role == "primary" == wasPrimary, "a node has the wrong role");
        }

        // Some drivers find the other members by themselves.
        var isGuessed = Cluster.Database == _topology.Main && !attempt.Command.Contains("--nodes", StringComparison.Ordinal);
        var findsMembers = Cluster.Database is { Kind.Server.ClientsFollowMembers: true } or { Layout: Layout.Sharded };
        if (_topology.Pods is { Service: var service })
        {
            var (container, port) = new ModelPods(attempt.Network).Target;
            var way = service == ServiceKind.Sentinels ? "sentinels" : $"{container.Service}:{port}";
            var isBypassed = attempt.Command.Contains("--nodes", StringComparison.Ordinal);
            var mayTakeMembers = service is ServiceKind.Headless or ServiceKind.Routers;
            Expect(isBypassed || mayTakeMembers || attempt.Network.UsedEntrances.IsSubsetOf([way]), "the load does not go through the Service");
            var namesRelay = _summary.Notes.Any(note => note.Contains("a relay Pod", StringComparison.Ordinal));
            Expect(namesRelay || service != ServiceKind.Sentinels || isBypassed, "it does not say that the load is relayed");
            Expect(attempt.Network.Entered.All(new ModelPods(attempt.Network).IsRelated), "it runs a command in an unrelated Pod", Flaw.WrongNode);
            Expect(!attempt.Text.Contains("runs no server yet", StringComparison.Ordinal), "it takes a sidecar for a server that is late");
            Expect(isBypassed || Cluster.Database == _topology.Main, "it tests another database than the Service's", Flaw.WrongNode);
        }
        else if (WarnsOfBypass)
        {
            // A pooler may refuse the user's login, and Redis does not say to every user which server it is.
            var isExcused = _topology.Fronts[0].OwnUser is not null
                || _topology.Main is { Product: Product.Redis, HasAdmin: false };
            Expect(isExcused || !isGuessed, "it says that the application's proxy does not lead to the primary");
        }
        else if (_topology.Application is { Addresses: var addresses } && isGuessed && !findsMembers)
        {
            string[] allowed = addresses[0].EndsWith(":26379", StringComparison.Ordinal) ? ["sentinels"] : addresses;
            Expect(attempt.Network.UsedEntrances.IsSubsetOf(allowed), "the load does not go the application's way");
            Expect(attempt.Text.Contains(" of web says", StringComparison.Ordinal), "the plan does not name the application");
        }
    }

    private void JudgeFault()
    {
        Expect(attempt.Project.Hits.Count == (_topology.Fault == Fault.None ? 0 : 1), "the number of faults is wrong", Flaw.WrongNode);
        Expect(_nodes.TrueForAll(each => each.Health == Health.Up), "a fault was not undone", Flaw.WrongNode);
        if (Hit is { } hit)
        {
            // A database of one node has no replica, so the command that its refusal offers names no role.
            var wantsReplica = _topology.Fault == Fault.KillReplica
                && (_nodes.Count > 1 || attempt.Command.Contains("--kill-role", StringComparison.Ordinal));
            Expect(hit.WasPrimary != wantsReplica, "the fault hit a node of the other role", Flaw.WrongNode);
            var writers = Cluster.Acknowledged.Where(write => write.At <= hit.At).Select(write => write.Server);
            var hasOneWay = Cluster.Database.Layout == Layout.Circle && !wantsReplica;
            var isPinned = _topology is { Pods.Service: ServiceKind.Primary, Main.Layout: Layout.Galera }
                && _summary.Failovers is not null;
            Expect(!isPinned || writers.Contains(hit.Server), "the fault hit a member that the Service does not use", Flaw.WrongNode);
            Expect(!hasOneWay || writers.Contains(hit.Server), "the fault hit the idle server of a circle", Flaw.WrongNode);
        }
    }

    private void JudgeData()
    {
        var wroteToReplica = Cluster.Acknowledged.Exists(write =>
            write.Server.Source is not null && !write.Server.IsReadOnly && !write.Server.IsPrimary);
        Expect(_summary.LostWrites == 0 || Cluster.HasLostWrites || wroteToReplica || Cluster.Database.Layout == Layout.Circle, "it reports lost writes, but none were lost");
        var isRead = _summary.ReadBack is { UnansweredKeys: 0 } && _summary.Failovers is { Planned: > 0 }
            && !wroteToReplica && !MissesSuccessor;
        Expect(_summary.LostWrites > 0 || !Cluster.HasLostWrites || !isRead, "it misses lost writes");
        Expect(_summary.Replicas?.State != ReplicaState.Differ || wroteToReplica, "it says that equal replicas differ");
        Expect(_summary.SplitBrains is null || Cluster.HadRivals || wroteToReplica, "it reports a split brain that did not happen");
        Expect(_summary.Verdict != VerdictKind.Invalid || Cluster.HasLostWrites || wroteToReplica, "it accuses a store that made no mistake");
    }

    private void JudgeVerdict()
    {
        if (MissesSuccessor)
        {
            Expect(Headline.Whole.Contains("did not follow the successor", StringComparison.Ordinal), "the headline does not say that the address stayed behind");
            Expect(!Headline.Whole.Contains("no primary", StringComparison.Ordinal), "the headline blames the cluster for its address");
            return;
        }

        var lacksFailover = _summary.Failovers is { Planned: > 0 } && Cluster.Promotions.Count == 0
            && (Hit is null || Substitute is null);
        var allowed = lacksFailover ? [CauseKind.NoFailover] : Array.Empty<CauseKind>();
        var deciding = VerdictTable.Deciding(_summary.Causes).Select(cause => cause.Kind).Except(allowed).ToList();
        Expect(_summary.Verdict is not (VerdictKind.Void or VerdictKind.Unknown) || deciding.Count == 0, $"a sound run has no verdict: {deciding.FirstOrDefault()}");
    }

    private void JudgeWording()
    {
        var first = attempt.Run!.Text.Split('\n')[0];
        Expect(first.Contains(Headline.Answer, StringComparison.Ordinal), "the first line is not the answer");
        Expect(first.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length <= 25, "the first line has over 25 words");

        var words = Regex.Matches(string.Join(' ', Headline.Next.Prepend(Headline.Whole)), @"[\w:-]+")
            .Select(word => word.Value.ToUpperInvariant()).ToList();
        var phrases = words.SkipLast(4).Select((_, i) => string.Join(' ', words[i..(i + 5)]));
        var repeated = phrases.CountBy(phrase => phrase).FirstOrDefault(each => each.Value > 1).Key;
        Expect(repeated is null, $"the headline repeats '{repeated}'");

        var screen = SummaryForms.ForScreen(attempt.Run.Run, 200);
        var term = Regex.Match(screen, @"(?i)(?<![\w./-])(n\d|stall\w*|outages?|unavailable|longest piece|127\.0\.0\.1)\b.{0,30}");
        Expect(!term.Success, $"the screen says '{term.Value}'");
    }

    private void JudgeFailover(Failover failover, Hit hit)
    {
        var promoted = Cluster.Promotions.FirstOrDefault().Server;
        Expect(failover.Primary == NameOf(hit.Server), "it names another node than the fault hit");
        var rejoined = (failover.RejoinedNs - failover.StartNs) / 1e9;
        Expect(!(rejoined < (hit.ReadyAt - hit.At).TotalSeconds - 0.1), "the round ends before the replacement is Ready");
        if ((failover.Successor ?? failover.LateSuccessor) is { } successor)
        {
            var isPeer = promoted is null && Substitute is not null
                && _nodes.Exists(each => NameOf(each) == successor && !each.IsReadOnly && each != hit.Server);
            Expect(isPeer || (promoted is not null && successor == NameOf(promoted)), "it names a successor that did not take over");
        }
        else if (failover.Outcome == FailoverOutcome.Restarted)
        {
            Expect(promoted is null, "it says that the primary only restarted, but another node took over");
        }
        else if (failover.Outcome == FailoverOutcome.NobodyTookOver)
        {
            Expect(promoted is null && Substitute is null, "it says that nobody took over, but somebody did");
        }

        // The load's requests wait up to their timeout, so the server's gap and the client's outage may differ by that.
        var times = Cluster.Acknowledged.Select(write => write.At.TotalSeconds).ToList();
        var gap = times.Zip(times.Skip(1), (earlier, later) => later > hit.At.TotalSeconds ? later - earlier : 0)
            .DefaultIfEmpty().Max();
        if (failover.WritesDownNs is { } down && Cluster.Database.Layout != Layout.Sharded && !MissesSuccessor
            && !Cluster.HadRivals)
        {
            var tolerance = 1.5 + (10 * attempt.Network.RoundTrip.TotalSeconds);
            Expect(Math.Abs((down / 1e9) - gap) <= tolerance, "the outage is not the gap in acknowledged writes");
        }
    }

    private string NameOf(ModelServer server) => $"n{_nodes.IndexOf(server)}";

    private void Expect(bool holds, string otherwise, Flaw flaw = Flaw.WrongStatement) =>
        _findings.AddRange(holds ? [] : [new Defect(flaw, otherwise)]);
}
