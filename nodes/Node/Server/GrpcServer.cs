using System.Net;
using Grpc.Reflection;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Console;
using Testbed.Node.Sockets;
using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>
/// Configures the node's servers. gRPC and raw streams share one port. The metrics page has its own port and never uses
/// TLS.
/// </summary>
internal static class GrpcServer
{
    private const int StreamsPerConnection = 1024;

    // Limits the data that one call can buffer while its frame waits for the memory budget.
    private const int StreamWindowBytes = 1024 * 1024;

    // Large enough that waiting calls cannot exhaust the window and block other calls on the same connection.
    private const int ConnectionWindowBytes = (FrameMemoryBudget.MaxWaiting + 16) * StreamWindowBytes;

    /// <summary>Builds the servers; they listen once the application is started.</summary>
    public static WebApplication Build(NodeRuntime node, NodeHealth health, IReadOnlyList<Epoll> epolls)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Configure(kestrel, node));
        builder.Services.AddSingleton<IConnectionListenerFactory>(
            new DirectSockets(node.Options.Listen, node.Network, epolls));
        builder.Logging.AddConsole(console => console.FormatterName = LogFormatter.FormatterName);
        builder.Services.AddSingleton<ConsoleFormatter, LogFormatter>();
        builder.Logging.SetMinimumLevel(LogLevel.Warning)
            .AddFilter("Testbed", LogLevel.Information)
            // The program reports startup failures itself, in one line.
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
            // Enabling this category creates an Activity per call. Failed calls are logged elsewhere.
            .AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = GrpcStream.MaxMessageBytes;
            grpc.MaxSendMessageSize = null;
            grpc.IgnoreUnknownServices = true;
            grpc.EnableDetailedErrors = true;
        });
        builder.Services.AddSingleton(node);
        builder.Services.AddSingleton<KvStoreService>();
        builder.Services.AddSingleton<NodeAdminService>();
        builder.Services.AddSingleton(health);
        builder.Services.AddSingleton(new ReflectionV1ServiceImpl(NodeHealth.Services));
        builder.Services.AddSingleton(new ReflectionServiceImpl(NodeHealth.Services));
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(1));

        var app = builder.Build();

        // All services are singletons, so calls do not need a dependency injection scope.
        app.Use((context, next) =>
        {
            context.RequestServices = app.Services;
            return BoundedBody.AroundAsync(context, next, node.ClientFrames);
        });
        app.Use(UnaryAnswer.AroundAsync);
        app.Use(StatusText.ExplainAsync);
        app.UseRouting();
        app.MapGrpcService<KvStoreService>();
        app.MapGrpcService<NodeAdminService>();
        app.MapGrpcService<NodeHealth>();
        app.MapGrpcService<ReflectionV1ServiceImpl>();
        app.MapGrpcService<ReflectionServiceImpl>();
        app.Map("/metrics", context => WriteMetricsAsync(node, context));
        app.Map("/{**other}", StatusText.UnknownAsync);
        return app;
    }

    private static void Configure(KestrelServerOptions kestrel, NodeRuntime node)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestBodySize = null;

        // Streams are long-lived and may be idle, so disable Kestrel's minimum data rates. The node enforces its own
        // size limits.
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.Http2.MaxStreamsPerConnection = StreamsPerConnection;
        kestrel.Limits.Http2.InitialStreamWindowSize = StreamWindowBytes;
        kestrel.Limits.Http2.InitialConnectionWindowSize = ConnectionWindowBytes;
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(10);
        kestrel.Limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(20);
        kestrel.Listen(node.Options.Listen, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            new RawStreams(node).TakeFrom(listen);
        });
        if (node.Options.Metrics is { } metrics)
        {
            kestrel.Listen(metrics, listen => listen.Protocols = HttpProtocols.Http1);
        }
    }

    private static async Task WriteMetricsAsync(NodeRuntime node, HttpContext context)
    {
        var metrics = await StatusMetrics.CollectAsync(node, context.RequestAborted);
        context.Response.StatusCode = (int)HttpStatusCode.OK;
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        await context.Response.WriteAsync(metrics.ToPrometheus(), context.RequestAborted);
    }
}
