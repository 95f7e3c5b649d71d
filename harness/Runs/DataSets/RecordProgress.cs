using Testbed.Evaluation;

namespace Testbed.Harness.Runs.DataSets;

/// <summary>Prints a line every few seconds while records are loaded or deleted.</summary>
/// <param name="before">The number of records that an earlier command finished.</param>
internal sealed class RecordProgress(IRunView view, TimeProvider time, string verb, long total, long before = 0)
{
    private const double IntervalSeconds = 5;

    private readonly long _begun = time.GetTimestamp();
    private double _dueSeconds = 1;

    public void Show(long done)
    {
        var seconds = time.GetElapsedTime(_begun).TotalSeconds;
        if (seconds < _dueSeconds || done == total)
        {
            return;
        }

        _dueSeconds = seconds + IntervalSeconds;
        var rate = (done - before) / seconds;
        view.Note($"{verb} {Units.Count(done)} of {Units.Count(total, "record")}, {Units.Count((long)rate)} records/s, "
            + $"about {Units.Count((long)Math.Ceiling((total - done) / rate))} s left");
    }
}
