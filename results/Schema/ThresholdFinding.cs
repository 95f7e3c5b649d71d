namespace Testbed.Results;

/// <summary>A threshold that a run was to keep, and what became of it.</summary>
/// <param name="Limit">As an expression: <c>write.p99 &lt; 50ms in degraded</c>.</param>
/// <param name="IsMet">Null: not judged, for the run itself is not valid.</param>
/// <param name="Found">What the run had, in words: the value, or why there is none.</param>
/// <param name="Value">
/// The value in the unit; null: there is none, or so many operations got no answer that it is for ever.
/// </param>
/// <param name="Unit">What the value counts: us, ns, per_s, share, ratio, bytes, s or count.</param>
public sealed record ThresholdFinding(string Limit, bool? IsMet, string Found, double? Value, string Unit);
