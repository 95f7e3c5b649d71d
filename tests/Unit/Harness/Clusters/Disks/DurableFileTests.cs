using CsCheck;
using Testbed.Harness.Clusters.DiskModel;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>The undo log against the obvious model: a whole copy of the file at each sync.</summary>
public sealed class DurableFileTests
{
    private const int MaxOffset = 5 * DurableFile.PageBytes;

    private static readonly Gen<Step[]> Steps = Gen
        .Select(Gen.Enum<Kind>(), Gen.Int[0, MaxOffset], Gen.Int[1, 6000], Gen.Byte[0, 9])
        .Select((kind, offset, count, value) => new Step(kind, offset, count, value)).Array[0, 14];

    private enum Kind
    {
        Write,
        Append,
        Resize,
        FailedResize,
        MappedWrite,
        Sync,
    }

    [Fact]
    public void A_file_goes_back_to_its_last_sync() => Steps.Sample(
        steps =>
        {
            var (file, model, synced) = Play(steps);
            var hasChanged = model.UnsyncedBytes() > 0 || !model.HasDurableLength;
            Assert.Equal(!file.Bytes.SequenceEqual(synced), hasChanged);

            Assert.Equal(0, model.Undo(file, () => false));
            Assert.True(synced.SequenceEqual(file.Bytes));
        },
        iter: 1000, threads: 1);

    [Fact]
    public void Each_sector_of_a_torn_file_is_as_it_was_synced_or_as_it_was_written() => Steps.Select(Gen.Int).Sample(
        (steps, seed) =>
        {
            var (file, model, synced) = Play(steps);
            var written = file.Bytes.ToArray();
            var random = new Random(seed);

            _ = model.Undo(file, () => random.Next(2) == 0);

            Assert.InRange(file.Length, synced.Length, Math.Max(synced.Length, written.Length));
            for (var at = 0; at < file.Length; at += DurableFile.SectorBytes)
            {
                var sector = Sector(file.Bytes, at);
                Assert.True(sector.SequenceEqual(Sector(synced, at)) || sector.SequenceEqual(Sector(written, at)));
            }
        },
        iter: 1000, threads: 1);

    [Fact]
    public void A_range_that_was_synced_survives_whatever_came_before_and_after() =>
        Gen.Select(Steps, Gen.Int[0, MaxOffset], Steps).Sample(
            (before, offset, after) =>
            {
                var (file, model, _) = Play(before);
                Apply(new Step(Kind.Write, offset, 700, 77), file, model);
                model.Sync(ByteRange.Of(offset, 700));
                after.Where(step => step.Kind != Kind.Sync).ToList().ForEach(step => Apply(step, file, model));

                _ = model.Undo(file, () => false);

                Assert.False(file.Bytes.AsSpan(offset, 700).ContainsAnyExcept((byte)77));
            },
            iter: 1000, threads: 1);

    [Fact]
    public void The_sync_of_a_range_spares_no_other_page()
    {
        var (file, model, _) = Play([new Step(Kind.Write, 0, 3 * 4096, 2)]);
        model.Sync(ByteRange.Of(4096, 4096));

        _ = model.Undo(file, () => false);

        Assert.Equal([.. Filled(1, 700), .. Filled(0, 4096 - 700), .. Filled(2, 4096)], file.Bytes);
    }

    [Fact]
    public void A_torn_file_ends_with_the_last_sector_that_arrived()
    {
        var (file, model, _) = Play([new Step(Kind.Write, 0, 2500, 2)]);
        Queue<bool> arrives = new([true, false, false, true, false]);

        Assert.Equal(2500, model.UnsyncedBytes());
        Assert.Equal(1024, model.Undo(file, arrives.Dequeue));
        Assert.Equal([.. Filled(2, 512), .. Filled(1, 188), .. Filled(0, 836), .. Filled(2, 512)], file.Bytes);
    }

    [Theory]
    [InlineData(true, 100)]
    [InlineData(false, 700)]
    public void Only_a_truncation_that_took_place_can_reach_the_disk(bool succeeds, int left)
    {
        var (file, model, _) = Play(
            [new Step(succeeds ? Kind.Resize : Kind.FailedResize, 100, 0, 0), new Step(Kind.Append, 0, 900, 2)]);
        model.CommitTruncation();

        _ = model.Undo(file, () => false);

        Assert.Equal(Filled(1, left), file.Bytes);
    }

    [Fact]
    public void A_truncation_that_was_not_announced_is_not_filled_up_with_zeros()
    {
        var (file, model, _) = Play([]);
        file.Length = 100;

        _ = model.Undo(file, () => false);

        Assert.Equal(Filled(1, 100), file.Bytes);
    }

    private static byte[] Filled(byte value, int count) => [.. Enumerable.Repeat(value, count)];

    private static byte[] Sector(byte[] bytes, int at)
    {
        var sector = new byte[DurableFile.SectorBytes];
        new MemoryFile(bytes).Read(at, sector);
        return sector;
    }

    /// <summary>The file begins with 700 ones, which are durable.</summary>
    private static (MemoryFile File, DurableFile Model, byte[] Synced) Play(Step[] steps)
    {
        var file = new MemoryFile(Filled(1, 700));
        var model = new DurableFile(file);
        var synced = file.Bytes.ToArray();
        foreach (var step in steps)
        {
            Apply(step, file, model);
            synced = step.Kind == Kind.Sync ? [.. file.Bytes] : synced;
        }

        return (file, model, synced);
    }

    private static void Apply(Step step, MemoryFile file, DurableFile model)
    {
        switch (step.Kind)
        {
            case Kind.Write or Kind.Append:
                var offset = step.Kind == Kind.Append ? file.Length : step.Offset;
                model.BeforeWrite(ByteRange.Of(offset, step.Count));
                file.Write(offset, Filled(step.Value, step.Count));
                break;
            case Kind.Resize or Kind.FailedResize:
                model.BeforeResize(step.Offset);
                file.Length = step.Kind == Kind.Resize ? step.Offset : file.Length;
                break;
            case Kind.MappedWrite when step.Offset + step.Count <= file.Length:
                model.BeforeMap();
                file.Write(step.Offset, Filled(step.Value, step.Count));
                break;
            case Kind.Sync:
                model.Sync(ByteRange.Onward(0));
                break;
        }
    }

    private sealed record Step(Kind Kind, int Offset, int Count, byte Value);

    /// <summary>Each page of zeros is a hole.</summary>
    private sealed class MemoryFile(byte[] bytes) : IFileContents
    {
        public byte[] Bytes => bytes;

        public long Length
        {
            get => bytes.Length;
            set => Array.Resize(ref bytes, (int)value);
        }

        public IEnumerable<ByteRange> DataIn(ByteRange range) => bytes.Chunk(DurableFile.PageBytes).Index()
            .Where(page => page.Item.ContainsAnyExcept((byte)0))
            .Select(page => ByteRange.Of(page.Index * DurableFile.PageBytes, page.Item.Length))
            .Select(page => new ByteRange(Math.Max(page.From, range.From), Math.Min(page.To, range.To)))
            .Where(part => part.From < part.To);

        public void Read(long offset, Span<byte> buffer)
        {
            var rest = bytes.AsSpan((int)Math.Min(offset, Length));
            buffer.Clear();
            rest[..Math.Min(rest.Length, buffer.Length)].CopyTo(buffer);
        }

        public void Write(long offset, ReadOnlySpan<byte> written)
        {
            Length = Math.Max(Length, offset + written.Length);
            written.CopyTo(bytes.AsSpan((int)offset));
        }
    }
}
