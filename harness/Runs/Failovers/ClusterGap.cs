using Testbed.Injectors;

namespace Testbed.Harness.Runs.Failovers;

/// <summary>The things that a cluster can lack before a failover, or before it is complete again.</summary>
internal abstract record ClusterGap : Obstacle
{
    public sealed record NotReady(string Node) : ClusterGap
    {
        public override string Words => $"{Node} is not ready";
    }

    public sealed record NoPrimary : ClusterGap
    {
        public override string Words => "no node says that it is the primary";
    }

    public sealed record OnlyPrimaries : ClusterGap
    {
        public override string Words =>
            "every node says that it is a primary, so none can take over; make the replicas read-only";
    }

    public sealed record Rivals(IReadOnlyList<string> Nodes) : ClusterGap
    {
        public override string Words => $"{string.Join(" and ", Nodes)} each say that they are the primary";
    }

    public sealed record UnknownWriter(IReadOnlyList<string> Addresses) : ClusterGap
    {
        public override string Words =>
            $"the server at {string.Join(" or ", Addresses)} does not say which server takes the writes";
    }

    public sealed record FewReplicas(int? Following, int? Before) : ClusterGap
    {
        public override string Words =>
            FormattableString.Invariant($"only {Following} of {Before} replicas follow the new primary");
    }
}
