using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Testbed.Transport;

namespace Testbed.Node;

/// <summary>
/// Implements <c>testbed-node --health HOST:PORT</c>, whose exit code reports whether that node is serving. A container
/// image therefore needs no shell or extra tool for its health check.
/// </summary>
internal static class HealthQuery
{
    /// <summary>The command-line option that selects the health check.</summary>
    public const string Option = "--health";

    private const int Unhealthy = 1;

    // Container health checks time out after seconds, and a healthy node responds within milliseconds.
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Runs one health check. Returns 0 if the node is serving. Otherwise prints the reason and returns 1.
    /// </summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> args)
    {
        var directory = args is [_, _, NodeOptions.CertificatesOption, var given] ? given : null;
        if (args.Count != (directory is null ? 2 : 4) || args[0] != Option || NodeOptions.PortOf(args[1]) is null)
        {
            throw new NodeOptionsException(
                $"invalid arguments; expected '{Option} HOST:PORT [{NodeOptions.CertificatesOption} DIR]'");
        }

        var certificate = NodeRuntime.CertificateOf(directory);
        var url = SharedCertificate.Url(certificate, args[1]);
        using var channel = GrpcChannel.ForAddress(url, new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            HttpHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                SslOptions = certificate?.ToClient(),
                ConnectTimeout = QueryTimeout,
                ConnectCallback = CountingStream.ConnectAsync,
            },
        });
        try
        {
            var deadline = TimeProvider.System.GetUtcNow().UtcDateTime + QueryTimeout;
            var call = new Health.HealthClient(channel).CheckAsync(
                new HealthCheckRequest(), deadline: deadline);
            var answer = await call;
            return answer.Status == HealthCheckResponse.Types.ServingStatus.Serving
                ? NodeExit.Ok : NodeExit.With(Unhealthy, $"{args[1]} is up but not serving");
        }
        catch (RpcException refused)
        {
            return NodeExit.With(Unhealthy, $"{args[1]} is not responding ({refused.StatusCode})");
        }
    }
}
