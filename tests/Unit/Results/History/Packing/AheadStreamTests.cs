using CsCheck;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class AheadStreamTests
{
    [Fact]
    public void Reading_ahead_gives_the_same_bytes_and_the_same_fault_behind_them()
    {
        var draw = Gen.Select(Gen.Int[0, 1_500_000], Gen.Int[1, 300_000], Gen.Int[1, 300_000], Gen.Bool);
        draw.Sample((length, given, asked, isDamaged) =>
        {
            var bytes = new byte[length];
            new Random(length).NextBytes(bytes);
            using var ahead = new AheadStream(new Source(bytes, given, isDamaged));
            var read = new MemoryStream();
            var buffer = new byte[asked];
            void ReadOn()
            {
                while (ahead.Read(buffer) is > 0 and var got)
                {
                    read.Write(buffer, 0, got);
                }
            }

            // Who reads on after the end is told the same again.
            for (var i = 0; i < 2; i++)
            {
                if (isDamaged)
                {
                    Assert.Throws<InvalidDataException>(ReadOn);
                }
                else
                {
                    ReadOn();
                }
            }

            Assert.True(read.ToArray().AsSpan().SequenceEqual(bytes));
        }, iter: 60);
    }

    [Fact]
    public void A_stream_that_is_not_read_to_its_end_is_closed_all_the_same()
    {
        var source = new Source(new byte[1 << 20], 1_000, isDamaged: false) { IsEndless = true };
        using (var ahead = new AheadStream(source))
        {
            Assert.True(ahead.Read(new byte[10]) > 0);
        }

        Assert.True(source.IsClosed);
    }

    /// <summary>Gives at most so many bytes at once.</summary>
    private sealed class Source(byte[] bytes, int max, bool isDamaged) : ForwardStream
    {
        private int _at;

        public bool IsEndless { get; init; }

        public bool IsClosed { get; private set; }

        public override int Read(Span<byte> buffer)
        {
            if (_at == bytes.Length && IsEndless)
            {
                _at = 0;
            }

            if (_at == bytes.Length && isDamaged)
            {
                throw new InvalidDataException();
            }

            var count = Math.Min(Math.Min(max, buffer.Length), bytes.Length - _at);
            bytes.AsSpan(_at, count).CopyTo(buffer);
            _at += count;
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            IsClosed = true;
            base.Dispose(disposing);
        }
    }
}
