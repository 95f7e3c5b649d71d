using Testbed.Harness.Clusters.Disks;

namespace Testbed.Tests.Unit.Clusters;

public sealed class SyncAdviceTests
{
    [Theory]
    [InlineData(2, null, true, false)]
    [InlineData(2, "snapshot", true, false)]
    [InlineData(2, "old-log", true, true)]
    [InlineData(0, null, false, true)]
    public void A_directory_sync_is_advised_only_for_files_that_it_would_save(
        long unsyncedBytes, string? restoredPath, bool advisesFileSync, bool advisesDirectorySync)
    {
        var history = new FileHistory { WasEmpty = true };
        List<FileLoss> losses = [new("snapshot", unsyncedBytes, NameFate.Lost, history) { IsReordered = true }];
        if (restoredPath is not null)
        {
            losses.Add(new FileLoss(restoredPath, 0, NameFate.Back, default) { IsReordered = true });
        }

        var tally = new SyncTally();
        tally.NoteLosses("n0", new Rollback(losses, 0));

        var advice = tally.Reordering!;
        Assert.Equal(advisesFileSync, advice.Contains("sync of the file", StringComparison.Ordinal));
        Assert.Equal(advisesDirectorySync, advice.Contains("sync the directory", StringComparison.Ordinal));
    }
}
