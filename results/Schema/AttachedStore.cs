namespace Testbed.Results;

/// <summary>The configuration that an attached store reported before the run. Unknown values are null.</summary>
/// <param name="Durability">The weakest level among the nodes that accept writes: memory, os or fsync.</param>
/// <param name="Members">The number of members, including those whose addresses the run did not have.</param>
/// <param name="Encryption">"not encrypted", "TLS, not verified", "TLS, issuer verified" or "TLS, verified".</param>
/// <param name="Tolerance">The number of members that can be down while the store keeps working.</param>
public sealed record AttachedStore(
    string? Durability = null, int? Members = null, string? Encryption = null, int? Tolerance = null);
