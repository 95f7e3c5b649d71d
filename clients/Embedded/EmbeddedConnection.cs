using System.Buffers;
using System.Net;
using Testbed.Clients.Connections;
using Testbed.Clients.Exec;
using Testbed.Transport;

namespace Testbed.Clients.Embedded;

internal sealed class EmbeddedCall(ExecCall request) : PendingCall(request.DeadlineMillis, isLoad: true)
{
    public long Number => request.Number;

    /// <summary>The parsed reply. Valid once the call has completed with <see cref="Delivery.Answered"/>.</summary>
    public ExecReply Reply { get; set; }

    /// <summary>The reason why the reply could not be parsed, or null if it is valid.</summary>
    public string? Mistake { get; set; }
}

/// <summary>A connection to an <see cref="EmbeddedRelay"/> that carries the JSON lines of a client program.</summary>
internal sealed class EmbeddedConnection : PipelinedConnection
{
    private readonly Dictionary<long, EmbeddedCall> _calls = [];

    // The program still executes requests that have timed out, so under continued load a slow store would never catch
    // up. After a timeout, send one request at a time until a reply arrives on time.
    private bool _isBehind;

    public EmbeddedConnection(DnsEndPoint relay, ByteCounters network, TimeProvider time, CancellationToken stop)
        : base(time) => _ = RunAsync(relay, tls: null, network, stop);

    protected override IEnumerable<PendingCall> Calls => _calls.Values;

    /// <summary>Sends a request. The operation's buffers are copied before this method returns.</summary>
    public EmbeddedCall Send(ExecCall request)
    {
        var call = new EmbeddedCall(request);
        lock (Gate)
        {
            if (_isBehind && _calls.Count > 0 && !IsClosed)
            {
                call.SetResult(Delivery.Refused);
            }
            else if (Admit(call))
            {
                _calls[call.Number] = call;
                using var json = ExecMessages.Writer(Output);
                ExecMessages.Write(json, request.Number, request.Operation);
                Output.Write("\n"u8);
            }
        }

        Flush();
        return call;
    }

    protected override int Take(ReadOnlySpan<byte> received)
    {
        var length = received.IndexOf((byte)'\n') + 1;
        if (length == 0)
        {
            return 0;
        }

        // A malformed reply still completes its call, so that the client can report the program's error.
        var line = received[..length];
        var number = MessageNumber.OfReply(line)?.Value ?? 0;
        EmbeddedCall? call;
        lock (Gate)
        {
            if (_calls.Remove(number, out call))
            {
                _isBehind = false;
            }
        }

        if (call is not null)
        {
            call.Reply = ExecMessages.Read(line);
            call.Mistake = call.Reply.To == number ? null : ExecMistakes.OfLine(line);
            call.TrySetResult(Delivery.Answered);
        }

        return length;
    }

    protected override void Abandon(PendingCall[] late)
    {
        foreach (var call in late.Cast<EmbeddedCall>())
        {
            _calls.Remove(call.Number);
            _isBehind = true;
        }
    }
}
