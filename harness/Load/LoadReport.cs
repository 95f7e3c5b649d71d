using Testbed.Client;

namespace Testbed.Harness.Load;

/// <summary>
/// The counters of one load phase, updated by the thread that owns the engine. Times are in nanoseconds since the start
/// of the run.
/// </summary>
internal sealed record LoadReport
{
    /// <summary>The number of scheduled operations. In a closed loop, it equals the number attempted.</summary>
    public long Offered { get; set; }

    public long Attempted { get; set; }
    public long Ok { get; set; }
    public long NotFound { get; set; }

    /// <summary>
    /// The number of records that could not be inserted in the load phase, or the number of keys that could not be read
    /// in the final read.
    /// </summary>
    public long Unfinished { get; set; }

    /// <summary>The total size of the intact values that reads returned.</summary>
    public long ReadBytes { get; set; }

    /// <summary>
    /// The part of <c>ReadBytes</c> from values no longer than <see cref="KvClientOptions.WholeValueBytes"/>.
    /// </summary>
    public long TinyReadBytes { get; set; }

    public long StartNanos { get; init; }

    /// <summary>The time at which the last operation completed.</summary>
    public long EndNanos { get; set; }

    /// <summary>True if the phase reached <see cref="LoadOptions.OperationCount"/> before its time limit.</summary>
    public bool CountReached { get; init; }

    /// <summary>True if the phase was stopped early.</summary>
    public bool Interrupted { get; init; }
}
