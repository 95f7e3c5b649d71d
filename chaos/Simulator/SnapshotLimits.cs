using Testbed.Raft;

namespace Testbed.Simulator;

/// <summary>The size and rate limits for Raft checkpoints and snapshots.</summary>
/// <param name="CheckpointBatchBytes">The number of checkpoint bytes written per batch.</param>
/// <param name="ChunkBytes">The size of a snapshot chunk.</param>
/// <param name="WindowChunks">The maximum number of chunks in flight.</param>
/// <param name="RetainedBytes">The number of log bytes retained for lagging followers.</param>
/// <param name="CaughtUpBytes">The maximum lag at which a learner can be promoted.</param>
internal sealed record SnapshotLimits(
    long CheckpointBytes, int CheckpointBatchBytes, int ChunkBytes, int WindowChunks, long RetainedBytes,
    long CaughtUpBytes, long BytesPerSecond)
{
    /// <summary>Chooses random limits that are small enough to be reached.</summary>
    public static SnapshotLimits Draw(SimRandom random) => new(
        random.Of(300L, 2_000, 10_000),
        random.Of(1, 300, 5_000),
        random.Of(30, 200, 2_000),
        random.Of(1, 2, 16),
        random.Of(0L, 300, 3_000),
        random.Of(0L, 1_000, 1_000_000),
        random.Of(20_000L, 200_000, 1_000_000_000));

    public RaftOptions Limit(RaftOptions options) => options with
    {
        CheckpointBytes = CheckpointBytes,
        CheckpointBatchBytes = CheckpointBatchBytes,
        SnapshotChunkBytes = ChunkBytes,
        SnapshotWindowChunks = WindowChunks,
        RetainedLogBytes = RetainedBytes,
        CaughtUpBytes = CaughtUpBytes,
        SnapshotBytesPerSecond = BytesPerSecond,
    };
}
