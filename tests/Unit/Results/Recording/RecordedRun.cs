using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>A recorder that writes into a directory of its own; its run began at noon.</summary>
internal sealed class RecordedRun : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private readonly ScratchDirectory _temporary = new();

    public RecordedRun()
    {
        DirectoryPath = RunDirectory.Create(_temporary.FullPath, Noon, "ecc", "b", "none");
        Recorder = new RunRecorder(DirectoryPath, Noon, () => 0);
    }

    public RunDirectory DirectoryPath { get; }

    public RunRecorder Recorder { get; }

    public static CompletedOperation Operation(
        OperationType type, Outcome outcome, long intended, long latency,
        string? reason = null) => new()
    {
        Type = type, Outcome = outcome, IntendedNanos = intended, StartNanos = intended,
        EndNanos = intended + latency,
        Reason = reason,
    };

    public void Dispose()
    {
        Recorder.Dispose();
        _temporary.Dispose();
    }
}
