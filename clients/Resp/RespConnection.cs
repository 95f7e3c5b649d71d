using System.Buffers;
using System.Buffers.Text;
using System.Net;
using System.Text;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

internal sealed class RespCall(long deadline, bool isLoad) : PendingCall(deadline, isLoad)
{
    private byte[]? _borrowed;
    private int _valueBytes;

    /// <summary>
    /// True if a bulk string is needed only as <see cref="Value"/>, and only until <see cref="Release"/>. Allocating
    /// an array for each value would keep evicting the CPU's caches.
    /// </summary>
    public bool Borrows { get; init; }

    /// <summary>The reply. Valid once the call is <see cref="Delivery.Answered"/>.</summary>
    public RespReply Reply { get; private set; }

    /// <summary>The content of a bulk string. Empty for other replies.</summary>
    public ReadOnlyMemory<byte> Value => new(_borrowed ?? Reply.Bytes, 0, _valueBytes);

    public void Answer(in RespReply reply, ReadOnlySpan<byte> bulk)
    {
        _valueBytes = bulk.Length;
        Reply = Borrows || bulk.IsEmpty ? reply : reply with { Bytes = bulk.ToArray() };
        if (Borrows)
        {
            _borrowed = ArrayPool<byte>.Shared.Rent(bulk.Length);
            bulk.CopyTo(_borrowed);
        }

        TrySetResult(Delivery.Answered);
    }

    /// <summary>Gives the memory of a borrowed value back. Call it at most once.</summary>
    public void Release()
    {
        if (_borrowed is not null)
        {
            ArrayPool<byte>.Shared.Return(_borrowed);
        }
    }
}

/// <summary>
/// A pipelined RESP connection. Replies are matched to commands by order alone, so a command stays in the queue after
/// it times out.
/// </summary>
internal sealed class RespConnection : PipelinedConnection
{
    private const int MaxHeadBytes = 16;

    private readonly Queue<RespCall> _calls = new();

    public RespConnection(DnsEndPoint server, RespLogin login, CancellationToken stop)
        : base(login.Security.Time) =>
        _ = RunAsync(server, login.Security.UsesTls ? login.Security.Tls(server.Host) : null, login.Network, stop);

    protected override IEnumerable<PendingCall> Calls => _calls;

    private static ReadOnlySpan<byte> LineEnd => "\r\n"u8;

    /// <summary>Sends a command of the load. Its arguments are copied before this returns.</summary>
    /// <param name="isAsked">True to send <c>ASKING</c> first, as required after an <c>ASK</c> redirect.</param>
    public RespCall Send(long deadline, bool isAsked, params ReadOnlySpan<ReadOnlyMemory<byte>> words) =>
        Send(new RespCall(deadline, isLoad: true), isAsked, words);

    /// <summary>Sends any other command and returns its reply, or null if none arrived.</summary>
    public async Task<RespReply?> AskAsync(long deadline, params string[] words)
    {
        var call = new RespCall(deadline, isLoad: false);
        Send(call, isAsked: false, [.. words.Select(Encoding.UTF8.GetBytes)]);
        return await call.Task == Delivery.Answered ? call.Reply : null;
    }

    public RespCall Send(RespCall call, bool isAsked, params ReadOnlySpan<ReadOnlyMemory<byte>> words)
    {
        lock (Gate)
        {
            if (Admit(call))
            {
                if (isAsked)
                {
                    Write(new RespCall(call.Deadline, isLoad: true), ["ASKING"u8.ToArray()]);
                }

                Write(call, words);
            }
        }

        Flush();
        return call;
    }

    protected override int Take(ReadOnlySpan<byte> received)
    {
        var length = RespReply.ReadInPlace(received, out var reply, out var bulk);
        if (length > 0)
        {
            RespCall call;
            lock (Gate)
            {
                call = _calls.Dequeue();
            }

            call.Answer(reply, bulk);
        }

        return length;
    }

    private void Write(RespCall call, ReadOnlySpan<ReadOnlyMemory<byte>> words)
    {
        _calls.Enqueue(call);
        var maxBytes = MaxHeadBytes;
        foreach (var word in words)
        {
            maxBytes += MaxHeadBytes + word.Length + LineEnd.Length;
        }

        var command = Output.GetSpan(maxBytes);
        var rest = WriteHead(command, '*', words.Length);
        foreach (var word in words)
        {
            rest = WriteHead(rest, '$', word.Length);
            word.Span.CopyTo(rest);
            rest = WriteLineEnd(rest[word.Length..]);
        }

        Output.Advance(command.Length - rest.Length);
    }

    /// <summary>Returns the rest of the buffer.</summary>
    private static Span<byte> WriteHead(Span<byte> to, char type, int count)
    {
        to[0] = (byte)type;
        Utf8Formatter.TryFormat(count, to[1..], out var digits);
        return WriteLineEnd(to[(1 + digits)..]);
    }

    private static Span<byte> WriteLineEnd(Span<byte> to)
    {
        LineEnd.CopyTo(to);
        return to[LineEnd.Length..];
    }
}
