using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Harness.Runs.Failovers;

/// <summary>Explains why writes fail before any fault, since the harness itself may be the reason.</summary>
/// <param name="isRelayed">True if the load passes through a tunnel or a relay of the harness.</param>
internal sealed class WriteTrouble(RunRecorder recorder, bool isRelayed)
{
    /// <summary>A full pool may be part of the warm-up, so one period does not end the run.</summary>
    private const int HopelessPeriods = 2;

    private (long Ok, long Failed) _writes = recorder.CountWrites();
    private long _withoutConnection = recorder.WritesWithoutConnection;
    private int _starvedPeriods;

    /// <summary>A clause on the failures in the last period.</summary>
    public string? Description { get; private set; }

    /// <summary>True if the client's own pool is too small for the load, which no waiting will change.</summary>
    public bool IsHopeless => _starvedPeriods >= HopelessPeriods;

    /// <summary>Ends a period without steady writes. Returns the description if it is news, or null.</summary>
    public string? Update()
    {
        var writes = recorder.CountWrites();
        var failed = writes.Failed - _writes.Failed;
        var ended = failed + writes.Ok - _writes.Ok;
        var starved = recorder.WritesWithoutConnection - _withoutConnection;
        _writes = writes;
        _withoutConnection += starved;

        var isStarved = 2 * starved > failed;
        var isNews = Description is null || (isStarved && _starvedPeriods == 0);
        _starvedPeriods = isStarved ? _starvedPeriods + 1 : 0;
        if (isStarved)
        {
            Description = $"{Units.Percent((double)starved / ended)} of the writes found no free connection in the harness's "
                + "own pool";
        }
        else
        {
            Description = ended == 0 ? "no write has ended" : $"{Units.Percent((double)failed / ended)} of the writes failed";
            Description += isRelayed ? "; if the database is healthy, the harness's relay may be overloaded, so lower --rate" : "";
        }

        return isNews ? Description : null;
    }
}
