using System.Net.Sockets;
using Testbed.Log;
using Testbed.Node.Disk;
using Testbed.Tests.Unit.Log;

namespace Testbed.Tests.Unit.Node;

/// <summary>The log's directory on the real disk.</summary>
public sealed class DiskLogDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-unit-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Segments_roll_are_released_and_their_files_are_used_again()
    {
        var options = new LogOptions { SegmentBytes = 4096, PrefillBytes = 2048, SpareSegments = 1 };
        var expected = new List<string>();
        using (var directory = new DiskLogDirectory(_directory))
        using (var log = WriteAheadLog.Open(directory, options, LogTests.Ignore))
        {
            for (var i = 0; i < 20; i++)
            {
                LogTests.Append(log, expected, 1, 1200);
                log.Release((ulong)Math.Max(0, i - 4));
            }

            Assert.Equal(["0000000005.spare", "0000000006.wal", "0000000007.wal"], directory.List());
        }

        using var again = new DiskLogDirectory(_directory);
        Assert.Equal(expected.Skip(15), LogTests.Read(again));
    }

    [Fact]
    public void A_directory_in_one_that_cannot_be_synced_is_taken_at_level_fsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs /proc, which has no directories to sync");
        using (new DiskLogDirectory("/proc/self/cwd", durable: true))
        {
            Assert.True(File.Exists("lock"));
        }

        File.Delete("lock");
    }

    [Fact]
    public void Only_a_lock_that_somebody_holds_is_called_another_node()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "there the file could be opened");
        var path = Path.Combine(_directory, "lock");
        using var other = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        other.Bind(new UnixDomainSocketEndPoint(path));
        var refused = Assert.ThrowsAny<IOException>(() => new DiskLogDirectory(_directory));
        Assert.DoesNotContain("another node", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_put_aside_is_kept_and_known_of_in_every_later_life()
    {
        File.WriteAllText(Path.Combine(_directory, "0000000001.wal"), "damaged");
        using (var directory = new DiskLogDirectory(_directory))
        {
            Assert.False(directory.HasPutAside);
            Assert.Equal(Path.Combine(_directory, "damaged-1"), directory.PutAside());
            Assert.True(directory.HasPutAside);
            Assert.Empty(directory.List());
            File.WriteAllText(Path.Combine(_directory, "0000000001.wal"), "damaged again");
            Assert.Equal(Path.Combine(_directory, "damaged-2"), directory.PutAside());
            Directory.Delete(Path.Combine(_directory, "damaged-1"), recursive: true);
            File.WriteAllText(Path.Combine(_directory, "0000000001.wal"), "damaged");
            Assert.Equal(Path.Combine(_directory, "damaged-1"), directory.PutAside());
        }

        using var later = new DiskLogDirectory(_directory);
        Assert.True(later.HasPutAside);
        Assert.Equal("damaged", File.ReadAllText(Path.Combine(_directory, "damaged-1", "0000000001.wal")));
        Assert.Equal("damaged again", File.ReadAllText(Path.Combine(_directory, "damaged-2", "0000000001.wal")));
    }

    [Fact]
    public void A_move_that_was_cut_short_is_ended_before_anybody_sees_the_rest_of_the_files()
    {
        Directory.CreateDirectory(Path.Combine(_directory, "damaged-1.part"));
        File.WriteAllText(Path.Combine(_directory, "damaged-1.part", "0000000001.wal"), "moved");
        File.WriteAllText(Path.Combine(_directory, "0000000002.wal"), "not yet");
        File.WriteAllText(Path.Combine(_directory, "node.json"), "stays");
        using var directory = new DiskLogDirectory(_directory);
        directory.EndPuttingAside();
        Assert.Equal(["node.json"], directory.List());
        Assert.True(directory.HasPutAside);
        Assert.Equal(["0000000001.wal", "0000000002.wal"],
            Directory.EnumerateFiles(Path.Combine(_directory, "damaged-1")).Select(Path.GetFileName).Order());
    }
}
