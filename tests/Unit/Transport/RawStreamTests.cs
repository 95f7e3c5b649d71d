using System.IO.Pipelines;
using System.Text;
using CsCheck;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Transport;

/// <summary>Two ends of a stream without HTTP, with pipes in place of a connection.</summary>
public sealed class RawStreamTests
{
    private const int SilenceSeconds = 3;

    // What is written has been read when the write returns.
    private static readonly PipeOptions s_atOnce = new(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0,
        useSynchronizationContext: false);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public Task Messages_arrive_whole_and_in_order_however_the_connection_cuts_them_and_the_first_one_alone() =>
        Gen.Select(Gen.OneOf(Gen.Int[1, 100], Gen.Int[65_520, 65_540], Gen.Int[1, 150_000]).Array[1, 20],
            Gen.Int[50, 70_000]).SampleAsync(
            async (sizes, pieceBytes) =>
            {
                var sent = sizes.Select((bytes, i) => Enumerable.Repeat((byte)i, bytes).ToArray()).ToArray();
                var wire = await WrittenAsync(sent);
                var pipe = new Pipe(s_atOnce);
                using var stream = From(pipe);
                var reading = FramesAsync(stream);
                foreach (var piece in wire.Chunk(pieceBytes))
                {
                    await pipe.Writer.WriteAsync(piece, Cancel);
                }

                await pipe.Writer.CompleteAsync();
                var frames = await reading;
                Assert.Equal(
                    sent.Select(Convert.ToHexString),
                    frames.SelectMany(frame => frame).Select(Convert.ToHexString),
                    StringComparer.Ordinal);
                Assert.Single(frames[0]);
            },
            iter: 60, threads: 1);

    [Fact]
    public async Task A_connection_is_given_up_when_nothing_comes_for_too_long_and_a_heartbeat_is_enough()
    {
        var (there, back) = (new Pipe(s_atOnce), new Pipe(s_atOnce));
        var isGivenUp = false;
        using var one = new RawStream(
            there.Reader.AsStream(), back.Writer.AsStream(), SilenceSeconds, () => isGivenUp = true);
        using var other = new RawStream(
            back.Reader.AsStream(), there.Writer.AsStream(), SilenceSeconds, () => { });
        var reading = one.ReadAsync(Cancel);
        for (var look = 0; look < 3 * SilenceSeconds; look++)
        {
            other.OnHeartbeatTimer();
            one.OnHeartbeatTimer();
        }

        Assert.False(isGivenUp);
        for (var look = 0; look < SilenceSeconds; look++)
        {
            one.OnHeartbeatTimer();
        }

        Assert.True(isGivenUp);
        await there.Writer.CompleteAsync();
        Assert.True((await reading).IsEmpty);
    }

    [Fact]
    public void The_other_end_is_not_silent_while_its_bytes_wait_to_be_read()
    {
        var (isGivenUp, hasUnread) = (false, true);
        using var stream = new RawStream(new Pipe().Reader.AsStream(), Stream.Null, 0, () => isGivenUp = true)
        {
            HasUnread = () => hasUnread,
        };
        _ = stream.ReadAsync(Cancel);
        stream.OnHeartbeatTimer();
        Assert.False(isGivenUp);
        hasUnread = false;
        stream.OnHeartbeatTimer();
        Assert.True(isGivenUp);
    }

    [Fact]
    public async Task The_reason_of_an_end_comes_behind_the_last_message()
    {
        byte[] message = [1, 0, 0, 0, 7];
        var pipe = new Pipe(s_atOnce);
        using var one = To(pipe);
        using var other = From(pipe);
        await one.WriteAsync(StreamFrame.Of(message));
        await one.EndAsync(new StreamEndedException(StreamEnd.Refused, "this is a node of 'blåbær'"), Cancel);
        Assert.Equal(message, (await other.ReadAsync(Cancel)).ToArray());
        var ended = await Assert.ThrowsAsync<StreamEndedException>(() => other.ReadAsync(Cancel));
        Assert.Equal((StreamEnd.Refused, "this is a node of 'blåbær'"), (ended.End, ended.Message));
    }

    [Theory]
    [InlineData(int.MinValue)]
    [InlineData(Limits.FrameBytes + 1)]
    public async Task A_length_that_no_frame_has_is_refused_however_the_connection_cuts_it(int length)
    {
        var pipe = new Pipe(s_atOnce);
        using var stream = From(pipe);
        var reading = stream.ReadAsync(Cancel);
        foreach (var one in BitConverter.GetBytes(length))
        {
            await pipe.Writer.WriteAsync(new[] { one }, Cancel);
        }

        var refused = await Assert.ThrowsAsync<StreamEndedException>(() => reading);
        Wording.Hold(refused.Message);
    }

    [Fact]
    public async Task A_frame_of_anything_but_messages_is_refused()
    {
        var pipe = new Pipe(s_atOnce);
        using var stream = From(pipe);
        await pipe.Writer.WriteAsync(new byte[] { 2, 0, 0, 0, 1, 2 }, Cancel);
        var refused = await Assert.ThrowsAsync<StreamEndedException>(() => stream.ReadAsync(Cancel));
        Wording.Hold(refused.Message);
    }

    [Fact]
    public async Task A_frame_is_read_whole_and_does_not_wait_for_the_next_one_that_has_begun()
    {
        var pipe = new Pipe(s_atOnce);
        using var stream = From(pipe);
        await pipe.Writer.WriteAsync(
            new byte[] { 5, 0, 0, 0, 1, 0, 0, 0, 7, 11, 0, 0, 0, 1, 0, 0, 0, 8, 2, 0 }, Cancel);
        Assert.Equal([1, 0, 0, 0, 7], (await stream.ReadAsync(Cancel)).ToArray());
        var reading = stream.ReadAsync(Cancel);
        Assert.False(reading.IsCompleted);
        await pipe.Writer.WriteAsync(new byte[] { 0, 0, 9, 9, 5, 0, 0, 0, 1, 0 }, Cancel);
        Assert.Equal([1, 0, 0, 0, 8, 2, 0, 0, 0, 9, 9], (await reading).ToArray());
    }

    [Fact]
    public async Task Of_a_connection_that_ends_within_a_frame_all_earlier_ones_count()
    {
        var pipe = new Pipe(s_atOnce);
        using var stream = From(pipe);
        await pipe.Writer.WriteAsync(
            new byte[] { 5, 0, 0, 0, 1, 0, 0, 0, 7, 5, 0, 0, 0, 1, 0, 0, 0, 8, 5, 0, 0, 0, 1, 0 }, Cancel);
        await pipe.Writer.CompleteAsync();
        Assert.Equal([[[7]], [[8]]], await FramesAsync(stream));
    }

    [Fact]
    public async Task A_thread_that_brings_more_and_more_does_not_have_to_read_it_all()
    {
        // None is read together with the next.
        var wire = await WrittenAsync([.. Enumerable.Repeat(new byte[66_000], 300)]);
        Assert.True(await Task.Run(() => IsReadByOthersAsync(wire), Cancel));
    }

    [Fact]
    public async Task A_stream_has_ended_when_its_last_heartbeat_is_written_or_will_never_be()
    {
        var pipe = new Pipe();
        var stream = To(pipe);
        var writing = stream.WriteAsync(StreamFrame.Of(new byte[1024 * 1024]));
        stream.OnHeartbeatTimer();
        var ending = stream.DisposeAsync().AsTask();
        Assert.False(ending.IsCompleted);
        await pipe.Reader.CompleteAsync(new IOException("the other end is gone"));
        await ending;
        await Assert.ThrowsAsync<IOException>(() => writing);
    }

    [Theory]
    [InlineData("")]
    [InlineData("blåbær")]
    public async Task The_first_line_brings_the_name_of_the_cluster_and_nothing_that_follows(string cluster)
    {
        using var said = new MemoryStream([.. RawOpening.Line(cluster), (byte)'!']);
        Assert.Equal(cluster, (await RawOpening.ReadAsync(said, Cancel)).Cluster);
        Assert.Equal('!', said.ReadByte());
    }

    [Theory]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")]
    [InlineData("testbed messages, version 2:\n")]
    [InlineData("GET / HTTP/1.1\r\n")]
    public async Task What_begins_otherwise_is_left_to_others(string said)
    {
        using var input = new MemoryStream(Encoding.ASCII.GetBytes(said));
        var (cluster, taken) = await RawOpening.ReadAsync(input, Cancel);
        Assert.Null(cluster);
        Assert.Equal(said, Encoding.ASCII.GetString([.. taken, .. input.ToArray()[(int)input.Position..]]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5_000)]
    public async Task A_first_line_without_an_end_ends_the_connection(int nameBytes)
    {
        using var input = new MemoryStream(RawOpening.Line(new string('a', nameBytes))[..^1]);
        await Assert.ThrowsAnyAsync<IOException>(() => RawOpening.ReadAsync(input, Cancel));
    }

    /// <summary>An end that reads what is written to the pipe.</summary>
    private static RawStream From(Pipe pipe) =>
        new(pipe.Reader.AsStream(), Stream.Null, SilenceSeconds, () => { });

    /// <summary>An end that writes to it.</summary>
    private static RawStream To(Pipe pipe) =>
        new(Stream.Null, pipe.Writer.AsStream(), SilenceSeconds, () => { });

    /// <summary>The bytes that a stream writes, each message as a frame of its own.</summary>
    private static async Task<byte[]> WrittenAsync(byte[][] messages)
    {
        using var written = new MemoryStream();
        using var stream = new RawStream(Stream.Null, written, SilenceSeconds, () => { });
        foreach (var message in messages)
        {
            await stream.WriteAsync(
                StreamFrame.Of([.. BitConverter.GetBytes(message.Length), .. message]));
        }

        return written.ToArray();
    }

    /// <summary>Whether a part is read by others than the thread that writes all at once.</summary>
    private static async Task<bool> IsReadByOthersAsync(byte[] wire)
    {
        var pipe = new Pipe(s_atOnce);
        using var stream = From(pipe);
        var writer = Environment.CurrentManagedThreadId;
        var (isWriting, isReadByOthers) = (true, false);
        var reading = stream.ReadWhileAsync(NoteThread, Cancel);
        var writing = pipe.Writer.WriteAsync(wire, Cancel).AsTask();
        isWriting = false;
        await writing;
        await pipe.Writer.CompleteAsync();
        await reading;
        return isReadByOthers;

        ValueTask<bool> NoteThread(ReadOnlyMemory<byte> frame)
        {
            isReadByOthers |= !isWriting || Environment.CurrentManagedThreadId != writer;
            return ValueTask.FromResult(true);
        }
    }

    /// <summary>All that comes: the messages of each frame.</summary>
    private static async Task<List<List<byte[]>>> FramesAsync(RawStream stream)
    {
        List<List<byte[]>> frames = [];
        while (await stream.ReadAsync(Cancel) is { IsEmpty: false } frame)
        {
            Assert.Null(FrameReader.Refusal(frame.Span));
            frames.Add(Messages(frame));
        }

        return frames;
    }

    private static List<byte[]> Messages(ReadOnlyMemory<byte> frame)
    {
        List<byte[]> messages = [];
        var reader = new FrameReader(frame);
        while (reader.TryNext(out var message))
        {
            messages.Add(message.ToArray());
        }

        return messages;
    }
}
