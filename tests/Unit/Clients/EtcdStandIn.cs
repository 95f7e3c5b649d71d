using System.Buffers.Binary;
using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Testbed.Clients.Etcd;

namespace Testbed.Tests.Unit.Clients;

/// <summary>What a member that is none answers: an error, an empty answer, or nothing of the kind.</summary>
internal sealed record StandInAnswer(int Code = 0, string Text = "")
{
    public bool Breaks { get; init; }

    public bool IsSilent { get; init; }
}

/// <summary>
/// Takes etcd's calls and answers each as a test wants. What the client asks on its own account, to see
/// whether a member serves, has the number 0 and is not kept.
/// </summary>
internal sealed class EtcdStandIn : IAsyncDisposable
{
    private readonly WebApplication _server;
    private readonly Func<int, StandInAnswer> _answer;
    private readonly CancellationTokenSource _end = new();
    private int _calls;

    private EtcdStandIn(Func<int, StandInAnswer> answer)
    {
        _answer = answer;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0")
            .ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(
                listen => listen.Protocols = HttpProtocols.Http2));
        _server = builder.Build();
        _server.Run(ServeAsync);
    }

    public string Address => new Uri(_server.Urls.Single()).Authority;

    public ConcurrentQueue<IMessage> Requests { get; } = new();

    /// <summary>Starts one; <paramref name="answer"/> gets the number of the call.</summary>
    public static async Task<EtcdStandIn> StartAsync(
        Func<int, StandInAnswer> answer, CancellationToken cancel)
    {
        var server = new EtcdStandIn(answer);
        await server._server.StartAsync(cancel);
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _server.DisposeAsync();
        _end.Dispose();
    }

    private async Task ServeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        var message = Parse(context.Request.Path.Value!, body.ToArray().AsSpan(5));
        var isProbe = message is RangeRequest { CountOnly: true };
        if (!isProbe)
        {
            Requests.Enqueue(message);
        }

        var answer = _answer(isProbe ? 0 : Interlocked.Increment(ref _calls));
        if (answer.Breaks)
        {
            context.Abort();
            return;
        }

        if (answer.IsSilent)
        {
            using var over = CancellationTokenSource.CreateLinkedTokenSource(
                _end.Token, context.RequestAborted);
            await Task.Delay(Timeout.Infinite, over.Token).ContinueWith(
                static _ => { }, TaskScheduler.Default);
            return;
        }

        context.Response.ContentType = "application/grpc";
        if (answer.Code != 0)
        {
            context.Response.Headers["grpc-status"] = $"{answer.Code}";
            context.Response.Headers["grpc-message"] = answer.Text;
            return;
        }

        // An empty message is an answer to every call: nothing found, written, not succeeded.
        var head = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), 0);
        await context.Response.Body.WriteAsync(head, context.RequestAborted);
        context.Response.AppendTrailer("grpc-status", "0");
    }

    private static IMessage Parse(string path, ReadOnlySpan<byte> message) => path switch
    {
        "/etcdserverpb.KV/Range" => RangeRequest.Parser.ParseFrom(message),
        "/etcdserverpb.KV/Put" => PutRequest.Parser.ParseFrom(message),
        "/etcdserverpb.KV/DeleteRange" => DeleteRangeRequest.Parser.ParseFrom(message),
        _ => TxnRequest.Parser.ParseFrom(message),
    };
}
