namespace Testbed.Results;

/// <summary>
/// Describes how a run was interleaved, in time slices, with the other configurations in a comparison. The run's clock
/// is paused between its time slices, so its recorded times exclude the waiting. Resources that its nodes use while
/// waiting are included.
/// </summary>
/// <param name="Count">The number of time slices during warm-up and measurement.</param>
/// <param name="MeanNs">The mean length of a time slice.</param>
/// <param name="IdleCpus">The nodes' CPU usage without load. Measured only in a trial round.</param>
public sealed record SliceMetrics(int Count, long MeanNs, double? IdleCpus);
