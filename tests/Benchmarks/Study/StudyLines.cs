using Testbed.Evaluation;
using static Testbed.Benchmarks.Study.StudyMetrics;

namespace Testbed.Benchmarks.Study;

/// <summary>The lines of the study's tables, and the placements that each covers.</summary>
internal static class StudyLines
{
    private const string Copies = "ecc-copies/raft";
    private const string Lease = "ecc/raft-lease";
    private const string Follower = "ecc/raft-follower";
    private const string Near = "ecc/raft-near";
    private const string Far = "ecc/raft-far";
    private const string FarLease = "ecc/raft-far-lease";

    private static readonly StudyCase[] Healthy = [new("healthy-a", Label: "index reads"), new("healthy-a", Lease, "leases")];

    private static readonly StudyCase[] Losses =
    [
        new("sites-a-regions-loss2", Label: "leader lost"), new("sites-a-regions-loss2", Near, "near leader"),
        new("sites-a-regions-loss3", Label: "leader lost"), new("sites-a-regions-loss3", Near, "near leader"),
    ];

    private static readonly StudyCase[] Rebuilds =
        [new("sites-a-regions-n2", Label: "n2"), new("sites-a-regions-n4", Label: "n4")];

    private static readonly StudyCase BesideLeader = new("sites-a-regions-n2", "ecc/raft-beside", "n2 beside the leader");

    public static OrderedDictionary<string, StudyLine[]> ByTable { get; } = new()
    {
        ["healthy"] =
        [
            new("memory", Metrics.Memory, "healthy-a"),
            new("stored bytes per byte of data", Metrics.StoredTotal, "healthy-a"),
            new("CPU of the nodes", Metrics.NodeCpu, Healthy),
            new("CPU of the busiest node", Metrics.BusiestNodeCpu, Healthy),
            new("CPU of the client", Metrics.GeneratorCpu, Healthy),
            new("median read", ReadP50, Healthy),
            new("median update", UpdateP50, "healthy-a"),
            new("p99 of updates", UpdateP99, "healthy-a"),
        ],
        ["kills"] =
        [
            new("stall at a kill", StallAtKill, ByRole("kills-a")),
            new("write stall at a pause", WriteStall, ByRole("pause-a")),
            new("time to catch up", CatchUp, ByRole("kills-a")),
            new("1 GB: time to catch up", CatchUp, "large-a"),
            new("1 GB: memory", Metrics.Memory, "large-a"),
        ],
        ["peak"] =
        [
            new("peak on two shared CPUs", Metrics.Goodput, ByWorkload("peak")),
            new("peak on shared CPUs, 64 KiB", Metrics.Goodput, "saturated-a-64KiB"),
            new("peak with 0.1 CPUs per node", Metrics.Goodput, ByWorkload("quota")),
            new("peak with 0.1 CPUs, code (5,1)", Metrics.Goodput, new StudyCase("quota-a", Copies)),
        ],
        ["bandwidth"] =
        [
            new("peak at 100 Mbit/s per node", Metrics.Goodput, "bandwidth-a-1KiB"),
            new("peak at 100 Mbit/s, code (5,1)", Metrics.Goodput, new StudyCase("bandwidth-a-1KiB", Copies)),
            new("peak at 100 Mbit/s, 128 B", Metrics.Goodput, "bandwidth-a-128B"),
            new("peak at 100 Mbit/s, 16 KiB", Metrics.Goodput,
                new StudyCase("bandwidth-a-16KiB", Label: "a"), new StudyCase("bandwidth-b-16KiB", Label: "b")),
        ],
        ["slow"] =
        [
            new("one slow node: stored bytes per byte", PeakStored, "slow-a-one"),
            new("two slow nodes: stored bytes per byte", PeakStored, "slow-a-two"),
            new("one slow node: median update", UpdateP50, ByRole("slow-a-one")),
        ],
        ["sites"] =
        [
            new("zones: median read", ReadP50, ByLeaderAndReads("sites-a-zones")),
            new("zones: median update", UpdateP50, ByLeader("sites-a-zones")),
            new("regions: median read", ReadP50, ByLeaderAndReads("sites-a-regions")),
            new("regions: median update", UpdateP50, ByLeader("sites-a-regions")),
            new("regions: traffic per operation, a", Metrics.CrossSite, ByLeader("sites-a-regions")),
            new("regions: traffic per operation, b", Metrics.CrossSite, ByLeader("sites-b-regions")),
            new("regions: write stall if one is lost", WriteStall, Losses),
            new("regions: time to catch up", CatchUp, [.. Rebuilds, BesideLeader]),
            new("regions: traffic to catch up", RoundMetrics.CatchUpCrossSite, Rebuilds),
        ],
    };

    private static StudyCase[] ByRole(string cell) => [new(cell, Label: "leader"), new(cell, Follower, "follower")];

    private static StudyCase[] ByWorkload(string question) =>
        [new(question + "-a", Label: "a"), new(question + "-b", Label: "b"), new(question + "-b", Lease, "b, leases")];

    private static StudyCase[] ByLeader(string cell) => [new(cell, Label: "near leader"), new(cell, Far, "far leader")];

    private static StudyCase[] ByLeaderAndReads(string cell) =>
        [.. ByLeader(cell), new(cell, Lease, "near leader, leases"), new(cell, FarLease, "far leader, leases")];
}
