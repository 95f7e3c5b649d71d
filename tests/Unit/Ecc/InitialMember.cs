using Testbed.Ecc;
using Testbed.Store;

namespace Testbed.Tests.Unit.Ecc;

/// <summary>Creates nodes that are READY as soon as they start, without a bootstrap.</summary>
internal static class InitialMember
{
    /// <summary>The node has the log that a release before 0.12.0 wrote at its first start.</summary>
    public static EccNodeCore Of(EccOptions options, KvStore store)
    {
        var node = new EccNodeCore(options, store);
        node.Recover(ReplicaRecords.Life, default);
        return node;
    }
}
