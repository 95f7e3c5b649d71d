using Testbed.Operations;

namespace Testbed.Faults;

/// <content>Faults that damage a node's files while it is down.</content>
public static partial class FaultKinds
{
    /// <summary>Kills a node and damages its files as specified by a <see cref="Corruption"/>.</summary>
    public static FaultKind Corrupt { get; } = new()
    {
        Name = "corrupt",
        Does = "the process is killed and restarts with damaged files: `bits N` (1 by default), `truncate SIZE`, "
            + "`truncate PERCENT`, `remove` or `older [TIME]`; `files GLOB` limits the damage to matching files",
        Means = "SIGKILL, then the files are changed",
        Evidence = "the damaged files and offsets",
        Undo = "the node is restarted; its startup time or error is recorded",
        Word = "corrupted",
        Fate = NodeFate.Ends,
        StopsAtOnce = true,
        EndsAtOnce = true,
        MinLevel = Durability.Os,
        Harm = DataHarm.Damages,
    };
}
