using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Testbed.Client;

namespace Testbed.Harness.Generators;

/// <summary>A generator as a process: listens for the one harness that has work for it.</summary>
internal static class GeneratorHost
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    /// <summary>The harness waits longer for an answer, so nobody who says nothing keeps it out.</summary>
    private static readonly TimeSpan s_greetingTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns once the work is done and the harness gone; throws <see cref="UsageException"/> where nobody
    /// came, or the address is taken, and <see cref="IOException"/> where there is no such certificate.
    /// </summary>
    /// <param name="certificates">Directory with the cluster's certificate; null: no TLS.</param>
    /// <param name="listening">Is told where it listens, once it does.</param>
    /// <param name="greeting">How long whoever connects may say nothing of use; null: some seconds.</param>
    public static async Task ServeAsync(
        IPEndPoint listen, string? certificates, GeneratorClock clock, Func<GeneratorJob, IKvClient> connect,
        Action<string> listening, CancellationToken cancel, TimeSpan? greeting = null)
    {
        var secured = certificates is null ? null : ClusterCertificate.ServerOptions(certificates);
        using var listener = new TcpListener(listen);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_timeout);
        try
        {
            listener.Start();
            listening(listener.LocalEndpoint.ToString()!);
            while (true)
            {
                // Others may only look whether somebody listens: whoever has a job is the harness.
                using var socket = await listener.AcceptSocketAsync(limit.Token).ConfigureAwait(false);
                socket.NoDelay = true;
                if (await WorkForAsync(
                    socket, secured, clock, connect, greeting ?? s_greetingTimeout, cancel)
                    .ConfigureAwait(false))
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
        Func<GeneratorJob, IKvClient> connect, TimeSpan greetingTimeout, CancellationToken cancel)
    {
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        try
        {
            if (secured is not null)
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                limit.CancelAfter(greetingTimeout);
                var greeting = new SslStream(stream);
                stream = greeting;
                await greeting.AuthenticateAsServerAsync(secured, limit.Token).ConfigureAwait(false);
            }

            await using var connection = new GeneratorStream(stream);
            var session = new GeneratorSession(connection, clock, connect);
            return await session.RunAsync(greetingTimeout, cancel).ConfigureAwait(false);
        }
        catch (Exception stranger) when (stranger is IOException or AuthenticationException
            || (stranger is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            return false;
        }
    }
}
