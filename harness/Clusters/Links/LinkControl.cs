using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Links;

/// <summary>
/// The control connection to a link proxy. Commands are single lines, sent one at a time. A response may have several
/// lines.
/// </summary>
internal sealed class LinkControl(Stream stream, TimeProvider time) : ILinkControl
{
    private static readonly TimeSpan ConnectPoll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    private readonly StreamReader _reader = new(stream, Encoding.UTF8);
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>
    /// Connects and checks that the proxy responds, retrying until the timeout. Returns null on timeout.
    /// <paramref name="certificates"/> is the certificate directory, or null if TLS is disabled.
    /// </summary>
    public static Task<LinkControl?> ConnectAsync(
        string address, TimeSpan timeout, TimeProvider time, CancellationToken cancel, string? certificates = null) =>
        time.PollAsync(ConnectPoll, timeout, cancel)
            .UntilAsync(() => TryConnectAsync(address, certificates, time, cancel), control => control is not null);

    public async Task<IReadOnlyList<string>> AskAsync(string command, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            // Do not use the caller's token: an unread response would be mistaken for the next command's response.
            using var timeout = new CancellationTokenSource(AnswerTimeout, time);
            await stream.WriteAsync(Encoding.UTF8.GetBytes(command + "\n"), timeout.Token);
            return await AnswerAsync(timeout.Token);
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            throw new NodeControlException("lost the connection to the link proxy: " + e.Message);
        }
        catch (OperationCanceledException)
        {
            Dispose();
            throw new NodeControlException("the link proxy did not respond in time");
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => stream.Dispose();

    private static async Task<LinkControl?> TryConnectAsync(
        string address, string? certificates, TimeProvider time, CancellationToken cancel)
    {
        using var timeout = new TimeLimit(AnswerTimeout, time, cancel);
        LinkControl? control = null;
        try
        {
            control =
                new LinkControl(await ClusterCertificate.ConnectAsync(address, certificates, timeout.Token), time);

            // Send a command to verify the connection, because a container engine accepts connections on a published
            // port before the proxy is listening.
            await control.AskAsync("links", cancel);
            return control;
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException
            or NodeControlException or OperationCanceledException)
        {
            control?.Dispose();
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    private async Task<IReadOnlyList<string>> AnswerAsync(CancellationToken cancel)
    {
        var lines = new List<string>();
        while (await _reader.ReadLineAsync(cancel) is { } line)
        {
            if (line == "ok")
            {
                return lines;
            }

            if (line.StartsWith("error ", StringComparison.Ordinal))
            {
                throw new NodeControlException("the link proxy rejected the command: " + line["error ".Length..])
                {
                    IsRefusal = true,
                };
            }

            lines.Add(line);
        }

        throw new NodeControlException("lost the connection to the link proxy");
    }
}
