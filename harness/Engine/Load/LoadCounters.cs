using Testbed.Operations;

namespace Testbed.Harness.Load;

/// <summary>What a phase counted; written by the engine's owner.</summary>
internal sealed class LoadCounters
{
    public readonly long[] ByOutcome = new long[OutcomeNames.Count];

    public long Offered { get; set; }

    public long Attempted { get; set; }

    public long Abandoned { get; set; }

    public long Unfinished { get; set; }

    public long ReadBytes { get; set; }

    public long TinyReadBytes { get; set; }

    public int MaxInFlight { get; set; }

    public long StartNanos { get; set; }

    public long EndNanos { get; set; }

    public LoadReport ToReport(bool interrupted) => new()
    {
        Offered = Offered,
        Attempted = Attempted,
        Ok = ByOutcome[(int)Outcome.Ok],
        NotFound = ByOutcome[(int)Outcome.NotFound],
        Failed = ByOutcome[(int)Outcome.Failed],
        Unknown = ByOutcome[(int)Outcome.Unknown],
        Corrupt = ByOutcome[(int)Outcome.Corrupt],
        Shed = ByOutcome[(int)Outcome.Shed],
        Abandoned = Abandoned,
        Unfinished = Unfinished,
        ReadBytes = ReadBytes,
        TinyReadBytes = TinyReadBytes,
        MaxInFlight = MaxInFlight,
        StartNanos = StartNanos,
        EndNanos = EndNanos,
        Interrupted = interrupted,
    };
}
