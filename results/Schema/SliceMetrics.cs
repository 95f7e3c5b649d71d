namespace Testbed.Results;

/// <summary>
/// Describes how a run was time-sliced with the other sides of a comparison. The run's clock is paused between slices,
/// so its recorded times exclude the waiting. Resources that its nodes use while waiting are included.
/// </summary>
/// <param name="Count">The number of slices during warm-up and the measured time.</param>
/// <param name="MeanNs">The mean length of a slice.</param>
/// <param name="IdleCpus">The nodes' CPU usage without load. Measured only in a trial round.</param>
public sealed record SliceMetrics(int Count, long MeanNs, double? IdleCpus);
