using System.Buffers;
using System.Buffers.Text;
using System.Net;
using System.Text;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

internal sealed class RespCall(long deadline, bool isLoad) : PendingCall(deadline, isLoad)
{
    /// <summary>The reply. Valid once the call is <see cref="Delivery.Answered"/>.</summary>
    public RespReply Reply { get; set; }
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

    /// <summary>Sends a command of the load. Its arguments are copied before this returns.</summary>
    /// <param name="isAsked">True to send <c>ASKING</c> first, as required after an <c>ASK</c> redirect.</param>
    public RespCall Send(long deadline, bool isAsked, params ReadOnlySpan<ReadOnlyMemory<byte>> words)
    {
        var call = new RespCall(deadline, isLoad: true);
        Enqueue(call, isAsked, words);
        return call;
    }

    /// <summary>Sends any other command and returns its reply, or null if none arrived.</summary>
    public async Task<RespReply?> AskAsync(long deadline, params string[] words)
    {
        var call = new RespCall(deadline, isLoad: false);
        Enqueue(call, isAsked: false, [.. words.Select(Encoding.UTF8.GetBytes)]);
        return await call.Task == Delivery.Answered ? call.Reply : null;
    }

    private void Enqueue(RespCall call, bool isAsked, ReadOnlySpan<ReadOnlyMemory<byte>> words)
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
    }

    protected override int Take(ReadOnlySpan<byte> received)
    {
        var length = RespReply.Read(received, out var reply);
        if (length > 0)
        {
            RespCall call;
            lock (Gate)
            {
                call = _calls.Dequeue();
            }

            call.Reply = reply;
            call.TrySetResult(Delivery.Answered);
        }

        return length;
    }

    private void Write(RespCall call, ReadOnlySpan<ReadOnlyMemory<byte>> words)
    {
        _calls.Enqueue(call);
        WriteHead('*', words.Length);
        foreach (var word in words)
        {
            WriteHead('$', word.Length);
            Output.Write(word.Span);
            Output.Write("\r\n"u8);
        }
    }

    private void WriteHead(char type, int count)
    {
        var head = Output.GetSpan(MaxHeadBytes);
        head[0] = (byte)type;
        Utf8Formatter.TryFormat(count, head[1..], out var digits);
        "\r\n"u8.CopyTo(head[(1 + digits)..]);
        Output.Advance(digits + 3);
    }
}
