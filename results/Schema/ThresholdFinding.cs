namespace Testbed.Results;

/// <summary>A threshold that a run had to meet, with its result.</summary>
/// <param name="Limit">The threshold expression, such as <c>write.p99 &lt; 50ms in degraded</c>.</param>
/// <param name="IsMet">Null if the run is not valid, or cannot tell whether the threshold was met.</param>
/// <param name="Found">The measured value as text, or the reason why there is none.</param>
/// <param name="Value">The measured value. Null if there is none, or if it is infinite because too many operations got
/// no response.</param>
/// <param name="Unit">The unit of the value: us, ns, per_s, share, ratio, bytes, s or count.</param>
public sealed record ThresholdFinding(string Limit, bool? IsMet, string Found, double? Value, string Unit);
