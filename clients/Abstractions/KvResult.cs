using Testbed.Operations;

namespace Testbed.Client;

/// <summary>The result of an awaited operation.</summary>
/// <param name="Outcome">Whether the operation took effect, if known.</param>
/// <param name="Value">The value returned by a successful get. It is immutable and may be retained.</param>
/// <param name="Entries">The entries returned by a successful scan, otherwise null.</param>
/// <param name="Reason">A constant phrase that explains a failed or unknown outcome. Null for other outcomes.</param>
/// <param name="Degraded">True if a read needed a parity element, or a write was stored with fewer than k data
/// elements.</param>
public readonly record struct KvResult(
    Outcome Outcome, ReadOnlyMemory<byte> Value, IReadOnlyList<KvEntry>? Entries, string? Reason,
    byte Rounds, bool Degraded, int? Node)
{
    /// <summary>See <see cref="KvOperation.MayBeForwarded"/>.</summary>
    public bool MayBeForwarded { get; init; }
}
