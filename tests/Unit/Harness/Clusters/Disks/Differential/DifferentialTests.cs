using System.Diagnostics;
using Testbed.Harness.Clusters.Disks;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Random programs lose their power under the model, and on images of ext4, XFS and btrfs.</summary>
public sealed class DifferentialTests(ITestOutputHelper output)
{
    private static int Programs =>
        int.TryParse(Environment.GetEnvironmentVariable("TESTBED_POWER_PROGRAMS"), out var count) ? count : 320;

    [Fact]
    [Slow]
    public async Task The_model_keeps_what_was_synced_and_nothing_that_a_real_file_system_loses()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/dev/loop-control"), "it mounts images");
        Installed.Require(SyncFilter.Refusal is null, SyncFilter.Refusal ?? "");

        // On a disk this small, ext4 would have blocks of 1 KiB.
        using var ext4 = new DiskImage("ext4", "-T default");
        using var xfs = new DiskImage("xfs");
        using var btrfs = new DiskImage("btrfs");
        DiskImage[] images = [ext4, xfs, btrfs];
        List<string> failures = [];
        var reordered = 0;
        var unseen = 0;
        foreach (var seed in Enumerable.Range(1, Programs))
        {
            var program = new FileProgram(seed);
            var modelled = Task.Run(() => UnderModel(program), TestContext.Current.CancellationToken);
            var real = await Task.WhenAll(images.Select(image => Task.Run(() => image.After(program))));
            var (left, isReordered) = await modelled;

            var comparison = new Comparison(program, left);
            Report("loses what was synced", comparison.SyncedButLost());
            foreach (var (image, facts) in images.Zip(real))
            {
                Report($"keeps what {image.FileSystem} lost", comparison.KeptButLostBy(facts, image == btrfs));
            }

            var dropped = comparison.NamesDroppedButKeptBy(real).ToList();
            Report("drops what all three kept, and does not say so", isReordered ? [] : dropped);
            reordered += isReordered ? 1 : 0;
            unseen += dropped.Count > 0 ? 1 : 0;

            void Report(string fault, IEnumerable<DiskFact> facts) =>
                failures.AddRange(facts.Select(fact => $"seed {seed}: the model {fault}: {fact} after {program}"));
        }

        output.WriteLine($"seeds 1 to {Programs}: {reordered} lost a name out of order, {unseen} one that all three kept");
        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    private static (DiskFacts Left, bool IsReordered) UnderModel(FileProgram program)
    {
        using var data = new ScratchDirectory();
        using var disk = new NodeDisk();
        var watch = new SyncWatch(0, new SyncTally(), () => false, disk);
        FileProgram.Run(FileProgram.Preparation, data.FullPath, Process.Start);
        FileProgram.Run(program.Command, data.FullPath, command => watch.Start(command, data.FullPath));
        var undone = disk.PowerOff(isStrict: false, () => false);
        Assert.True(undone is not null, $"{disk.Doubt} after {program}");
        return (DiskFacts.Read(data.FullPath), undone.Files.Any(file => file.IsReordered));
    }
}
