using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Testbed.Benchmarks.Peers;

/// <summary>A store over HTTP that does as little as it can, so that a client's own costs show.</summary>
internal static class HttpStore
{
    public const string CliCommand = "http-store";

    private static readonly ConcurrentDictionary<string, byte[]> Values = new();

    /// <summary>Serves until it is killed.</summary>
    public static async Task RunAsync(string address)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPEndPoint.Parse(address)));
        await using var server = builder.Build();
        server.Run(AnswerAsync);
        await server.RunAsync();
    }

    private static async Task AnswerAsync(HttpContext context)
    {
        var key = context.Request.Path.Value!;
        if (HttpMethods.IsPut(context.Request.Method))
        {
            var written = new byte[context.Request.ContentLength!.Value];
            await context.Request.Body.ReadExactlyAsync(written);
            Values[key] = written;
        }
        else if (HttpMethods.IsDelete(context.Request.Method))
        {
            Values.TryRemove(key, out _);
        }
        else if (Values.TryGetValue(key, out var value))
        {
            context.Response.ContentLength = value.Length;
            await context.Response.Body.WriteAsync(value);
        }
        else
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
        }
    }
}
