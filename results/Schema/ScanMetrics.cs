namespace Testbed.Results;

/// <summary>The counts of the check of scans, over all phases.</summary>
/// <param name="Answered">The number of successful scans.</param>
/// <param name="Reads">The number of reads of single keys as which they were checked.</param>
/// <param name="InvalidKeys">The number of keys that are not linearizable with those reads.</param>
/// <param name="Malformed">The number of scans whose response is wrong whatever the store holds.</param>
/// <param name="ClockErrorNs">The time by which operations were extended at both ends, or null if unknown.</param>
public sealed record ScanMetrics(long Answered, long Reads, long InvalidKeys, long Malformed, long? ClockErrorNs);
