using System.Buffers.Binary;
using CsCheck;
using Testbed.Log;

namespace Testbed.Tests.Unit.Log;

/// <summary>
/// A log of another version, files that are no log's, and damage that only looks like either.
/// </summary>
public sealed class LogFormatTests
{
    private static readonly LogOptions Small = new() { SegmentBytes = 4096, SpareSegments = 2 };

    [Fact]
    public void A_file_of_another_format_anywhere_in_the_log_is_named_and_nothing_is_changed() =>
        Gen.Select(Gen.Int[0, 3], Gen.UInt[1, 1000], Gen.Byte.Array[0, 200], Gen.Bool)
            .Where(drawn => drawn.Item2 != WriteAheadLog.Format)
            .Sample(drawn =>
            {
                var (place, format, rest, isSpare) = drawn;
                var disk = Written();
                var name = isSpare ? "0000000001.spare" : disk.List()[^(place + 1)];
                disk.SetContent(name, Of(format, rest));
                var before = Content(disk);
                var refused = Assert.Throws<LogFormatException>(() => LogTests.Read(disk));
                Assert.Equal((format, $"log file {name} has format {format}, this program reads format 3"),
                    (refused.Format, refused.Message));
                Assert.Equal(before, Content(disk));
            }, iter: 300);

    [Fact]
    public void A_format_number_that_decayed_in_a_whole_header_is_damage()
    {
        var disk = Written();
        foreach (var name in disk.List())
        {
            var bytes = disk.Content(name);
            bytes[8] ^= 4;
            disk.SetContent(name, bytes);
            Assert.Throws<LogCorruptException>(() => LogTests.Read(disk));
            bytes[8] ^= 4;
            disk.SetContent(name, bytes);
        }
    }

    [Theory]
    [InlineData("0000000001.wal")]
    [InlineData("0000000005.wal")]
    public void A_file_of_somebody_else_under_the_name_of_a_segment_is_not_deleted(string name)
    {
        var disk = name.Contains('5', StringComparison.Ordinal) ? Written() : new MemoryLogDirectory();
        disk.SetContent(name, "notes"u8.ToArray());
        var refused = Assert.Throws<LogCorruptException>(() => LogTests.Read(disk));
        Wording.Hold(refused.Message);
        Assert.Equal("notes"u8.ToArray(), disk.Content(name));
    }

    [Fact]
    public void Files_of_other_names_are_left_alone()
    {
        var disk = Written();
        var records = LogTests.Read(disk);
        string[] others = ["1.wal", "0000000001.wal.bak", "README", "node.json", "00000000001.wal"];
        foreach (var name in others)
        {
            disk.SetContent(name, Of(9, []));
        }

        Assert.Equal(records, LogTests.Read(disk));
        Assert.All(others, name => Assert.Equal(Of(9, []), disk.Content(name)));
    }

    [Fact]
    public void A_log_is_refused_by_who_takes_its_records_before_anything_was_changed()
    {
        var disk = Written();
        disk.SetContent("0000000001.spare", disk.Content(disk.List()[0]));
        disk.SetContent("0000000002.spare", disk.Content(disk.List()[0]));
        var before = Content(disk);
        Assert.Throws<NotSupportedException>(() => WriteAheadLog.Open(
            disk, Small with { SpareSegments = 0 }, (_, _) => throw new NotSupportedException()));
        Assert.Equal(before, Content(disk));
    }

    // Four segments, the first of which is 1.
    private static MemoryLogDirectory Written()
    {
        var disk = new MemoryLogDirectory();
        using var log = WriteAheadLog.Open(disk, Small, LogTests.Ignore);
        for (var i = 0; i < 12; i++)
        {
            log.Write(LogTests.Group(1, 1200));
            log.Sync();
        }

        Assert.Equal(4, disk.List().Count);
        return disk;
    }

    // Magic and number stand where they do in every format; behind them anything may follow.
    private static byte[] Of(uint format, byte[] rest)
    {
        var start = new byte[12];
        BinaryPrimitives.WriteUInt64LittleEndian(start, 0x474F4C4445425354);
        BinaryPrimitives.WriteUInt32LittleEndian(start.AsSpan(8), format);
        return [.. start, .. rest];
    }

    private static string[] Content(MemoryLogDirectory disk) =>
        [.. disk.List().Select(name => $"{name} {Convert.ToHexString(disk.Content(name))}")];
}
