using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Testbed.Node.Server;

/// <summary>Tracks a large unary response from when the core produces it until the client has read it.</summary>
internal sealed class UnaryAnswer : IAnswerReader
{
    private readonly Lock _ending = new();
    private HttpContext? _call;
    private volatile bool _isCutOff;

    private UnaryAnswer(ResponseBudget room, HttpContext call, int bytes, long now)
    {
        (_call, WaitingBytes, WaitsSince) = (call, bytes, now);
        room.Enter(this);
        call.Response.OnCompleted(() =>
        {
            lock (_ending)
            {
                // Kestrel reuses the context for another call.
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

    /// <summary>Releases the response's bytes from the memory budget when the call completes.</summary>
    public static void Watch(ResponseBudget room, ServerCallContext call, int bytes, TimeProvider time)
    {
        if (bytes > 0)
        {
            var http = call.GetHttpContext();
            http.Features.Set(new UnaryAnswer(room, http, bytes, time.GetTimestamp()));
        }
    }

    /// <summary>
    /// Keeps a call open until its large response has been flushed. Kestrel completes a response as soon as it is
    /// buffered, which would release the memory budget before the client has read it.
    /// </summary>
    public static async Task AroundAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        if (context.Features.Get<UnaryAnswer>() is null)
        {
            return;
        }

        try
        {
            await context.Response.BodyWriter.FlushAsync();
        }
        catch (InvalidOperationException)
        {
            // gRPC has already completed the response because the deadline passed.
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
