using Testbed.Checker;

namespace Testbed.Harness.Load.Replicas;

internal enum HoldingKind : byte
{
    /// <summary>The node is not responsible for this key, and forwarded the request.</summary>
    Elsewhere,

    /// <summary>The node returned an error, did not respond, or was not queried.</summary>
    Unanswered,
    Absent,
    Value,
    Corrupt,

    /// <summary>An element of an erasure-coded value, identified only by its version.</summary>
    Version,
}

/// <summary>The state of one key on one node.</summary>
/// <param name="Identity">The id of the write, as recorded in the history.</param>
/// <param name="Mark">A hash or version that distinguishes values with the same id.</param>
internal readonly record struct Holding(HoldingKind Kind, ulong Identity = 0, ulong Mark = 0)
{
    public static Holding Unanswered { get; } = new(HoldingKind.Unanswered);

    /// <summary>True if the node reported its local state, even if the key is absent.</summary>
    public bool IsKnown => Kind is not (HoldingKind.Elsewhere or HoldingKind.Unanswered);

    public bool IsPresent => IsKnown && Kind != HoldingKind.Absent;

    /// <summary>Formats this state with enough detail to distinguish it from the other one.</summary>
    public string Beside(Holding other) => Kind switch
    {
        HoldingKind.Corrupt => "corrupt",
        HoldingKind.Version => FormattableString.Invariant($"version {Mark}"),
        HoldingKind.Value when other.Identity == Identity =>
            FormattableString.Invariant($"{ValueIdentity.Format(Identity)} with hash {Mark:x16}"),
        _ => ValueIdentity.Format(Identity),
    };
}
