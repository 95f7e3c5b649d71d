using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Testbed.Client;
using Testbed.Clients.Connections;

namespace Testbed.Harness.Load.Generators;

/// <summary>The server loop of a generator process. Accepts connections until a harness sends a job.</summary>
internal static class GeneratorHost
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// How long a new connection has to send a job. This is shorter than the harness's response timeout, so that an
    /// idle connection from another program cannot block the harness.
    /// </summary>
    private static readonly TimeSpan s_greetingTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Serves one job and returns when the harness disconnects. Throws <see cref="UsageException"/> if no harness
    /// connects or the address is in use, and <see cref="IOException"/> if the certificate is missing.
    /// </summary>
    /// <param name="certificates">The directory of the cluster's certificate, or null without TLS.</param>
    /// <param name="listening">Called with the bound address once the generator is listening.</param>
    /// <param name="time">Measures how long a new connection takes to send a job. Null means the clock.</param>
    public static async Task ServeAsync(
        IPEndPoint listen, string? certificates, GeneratorClock clock, Func<GeneratorJob, IKvClient> connect,
        Action<string> listening, CancellationToken cancel, TimeProvider? time = null)
    {
        var secured = certificates is null ? null : ClusterCertificate.ServerOptions(certificates);
        using var listener = new TcpListener(listen);
        using var limit = new TimeLimit(s_timeout, clock.Time, cancel);
        try
        {
            listener.Start();
            listening(listener.LocalEndpoint.ToString()!);
            while (true)
            {
                // A connection may be just a port probe. Only the harness sends a job.
                using var socket = await listener.AcceptSocketAsync(limit.Token);
                socket.NoDelay = true;
                if (await WorkForAsync(socket, secured, clock, connect, time ?? clock.Time, cancel))
                {
                    return;
                }
            }
        }
        catch (SocketException taken)
        {
            throw new UsageException($"cannot listen on {listen}: {taken.Message}");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new UsageException($"no harness connected within {s_timeout.TotalSeconds:0} s");
        }
    }

    private static async Task<bool> WorkForAsync(
        Socket socket, SslServerAuthenticationOptions? secured, GeneratorClock clock,
        Func<GeneratorJob, IKvClient> connect, TimeProvider time, CancellationToken cancel)
    {
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        try
        {
            if (secured is not null)
            {
                using var limit = new TimeLimit(s_greetingTimeout, clock.Time, cancel);
                var greeting = new SslStream(stream);
                stream = greeting;
                await greeting.AuthenticateAsServerAsync(secured, limit.Token);
            }

            await using var connection = new GeneratorStream(stream);
            var session = new GeneratorSession(connection, clock, connect);
            using var timeout = new CancellationTokenSource(s_greetingTimeout, time);
            return await session.RunAsync(timeout.Token, cancel);
        }
        catch (Exception stranger) when (stranger is IOException or AuthenticationException
            || (stranger is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            await stream.DisposeAsync();
            return false;
        }
    }
}
