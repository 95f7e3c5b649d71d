using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>Provides clear error messages for calls that the gRPC server rejects before they reach a service.</summary>
internal static class StatusText
{
    private const string Status = "grpc-status";
    private const string Message = "grpc-message";

    // The gRPC server's own messages, which are matched to identify the cause.
    private const string TooLarge = "Received message exceeds the maximum configured message size.";
    private const string Thrown = "Exception was thrown by handler. ";
    private const string Unreadable = $"{Thrown}{nameof(InvalidDataException)}: ";
    private const string NoProtobuf = $"{Thrown}{nameof(InvalidProtocolBufferException)}: ";

    /// <summary>Rewrites the status of an oversized or unreadable request to explain the problem.</summary>
    public static async Task ExplainAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        var response = context.Response;
        var end = response.HasStarted
            ? context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers : response.Headers;
        if (end is null or { IsReadOnly: true } || end[Message].ToString() is not { Length: > 0 } words)
        {
            return;
        }

        if (words == TooLarge)
        {
            end[Message] = $"the request is too large: a value may be at most {Limits.ValueBytes} bytes";
        }
        else if (words.StartsWith(Unreadable, StringComparison.Ordinal))
        {
            end[Status] = Code(StatusCode.InvalidArgument);
            end[Message] = $"the request cannot be read: {words[Unreadable.Length..]}";
        }
        else if (words.StartsWith(NoProtobuf, StringComparison.Ordinal))
        {
            end[Status] = Code(StatusCode.InvalidArgument);
            end[Message] = $"the request is not the protobuf message that {context.Request.Path} takes";
        }
        else if (words.StartsWith(Thrown, StringComparison.Ordinal))
        {
            end[Status] = Code(StatusCode.Internal);
            end[Message] = $"internal error, see the node's log: {words[Thrown.Length..]}";
        }
    }

    /// <summary>Responds to a request for an unknown path or method.</summary>
    public static Task UnknownAsync(HttpContext context)
    {
        if (context.Request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) != true)
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        context.Response.ContentType = "application/grpc";
        context.Response.Headers[Status] = Code(StatusCode.Unimplemented);
        // The grpc-message header uses percent-encoding, like a URI.
        context.Response.Headers[Message] = $"this node has no method {context.Request.Path.ToUriComponent()}";
        return Task.CompletedTask;
    }

    private static string Code(StatusCode code) => ((int)code).ToString(CultureInfo.InvariantCulture);
}
