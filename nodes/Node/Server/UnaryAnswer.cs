using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Testbed.Node.Server;

/// <summary>
/// The large answer of a unary call, from the moment the core has given it until the client has read it.
/// </summary>
internal sealed class UnaryAnswer : IAnswerReader
{
    private readonly Lock _ending = new();
    private HttpContext? _call;
    private volatile bool _isCutOff;

    private UnaryAnswer(AnswerRoom room, HttpContext call, int bytes, long now)
    {
        (_call, WaitingBytes, WaitsSince) = (call, bytes, now);
        room.Enter(this);
        call.Response.OnCompleted(() =>
        {
            lock (_ending)
            {
                // The server uses it again, for another call.
                _call = null;
            }

            room.Leave(this);
            room.Waiting.Leave(bytes);
            return Task.CompletedTask;
        });
    }

    public long WaitingBytes { get; }

    public long? WaitsSince { get; }

    public bool IsCutOff => _isCutOff;

    /// <summary>Watches over bytes that the room has counted in, and counts them out at the end.</summary>
    public static void Watch(AnswerRoom room, ServerCallContext call, int bytes, TimeProvider time)
    {
        if (bytes > 0)
        {
            var http = call.GetHttpContext();
            http.Features.Set(new UnaryAnswer(room, http, bytes, time.GetTimestamp()));
        }
    }

    /// <summary>
    /// Keeps a call open until its large answer has left. Kestrel calls a response completed as soon as it is
    /// buffered, so the room would count out bytes that a client has never read.
    /// </summary>
    public static async Task AroundAsync(HttpContext context, RequestDelegate next)
    {
        await next(context).ConfigureAwait(false);
        if (context.Features.Get<UnaryAnswer>() is null)
        {
            return;
        }

        try
        {
            await context.Response.BodyWriter.FlushAsync().ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            // gRPC has ended the response already, at its deadline.
        }
    }

    public void CutOff()
    {
        _isCutOff = true;
        lock (_ending)
        {
            _call?.Abort();
        }
    }
}
