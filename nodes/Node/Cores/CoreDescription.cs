using Testbed.Wire;

namespace Testbed.Node.Cores;

/// <summary>
/// Describes a protocol core that this program can host. The host uses these members instead of branching on the core's
/// name.
/// </summary>
internal abstract class CoreDescription
{
    public abstract string Name { get; }

    /// <summary>The <c>--help</c> lines for the options specific to this core.</summary>
    public abstract string Help { get; }

    /// <summary>The names of the bugs that tests can inject into this core.</summary>
    public abstract IReadOnlyList<string> Plants { get; }

    /// <summary>The versions of the core's storage formats, by name.</summary>
    public abstract IReadOnlyDictionary<string, int> Formats { get; }

    /// <summary>The error message for membership changes, or null if the core supports them.</summary>
    public virtual string? KeepsMembers => null;

    /// <summary>The error message for a reset, or null if the core supports resets.</summary>
    public virtual string? KeepsData => null;

    /// <summary>
    /// Called when another core is selected. Throws if this core's options were given with non-default values.
    /// </summary>
    public abstract void RefuseOwnOptions(Arguments given);

    /// <summary>
    /// Returns the number of data elements, k, or 0 for full replication. Throws if the cluster configuration is
    /// invalid.
    /// </summary>
    public virtual int DataElementsOf(int nodes, int founders, int asked) => 0;

    /// <summary>Builds the request frame for a membership change.</summary>
    public virtual ReadOnlyMemory<byte> AskMembers(ulong id, byte change, uint node, ReadOnlyMemory<byte> address) =>
        throw new NotSupportedException(KeepsMembers);

    /// <summary>Builds the request frame for a reset, which discards the node's data.</summary>
    public virtual ReadOnlyMemory<byte> AskReset(ulong id, uint incarnation) =>
        throw new NotSupportedException(KeepsData);

    public abstract INodeCore Create(NodeOptions options);

    /// <summary>Creates a client for this core that runs one operation at a time.</summary>
    public abstract IClientCore CreateClient(NodeOptions options);

    /// <summary>Describes the cluster's configuration for use in messages.</summary>
    public abstract string ShapeOf(int founders, int dataElements);

    /// <summary>Returns true if the core needs a fresh clock reading between a batch's input and its flush.</summary>
    public virtual bool ReadsClockBeforeFlush(NodeOptions options) => false;
}
