using System.Net;
using System.Net.Sockets;
using Testbed.Clients.Resp;
using Testbed.Harness.Load;

namespace Testbed.Benchmarks.Support;

/// <summary>
/// Gives a Redis a known tail: every 50th answer waits for 2 ms, and every 500th for 20 ms. The protocol keeps answers
/// in order, so those behind them wait too.
/// </summary>
internal sealed class DelayingRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public DelayingRelay(IPEndPoint redis)
    {
        _listener.Start();
        InBackground(() =>
        {
            while (true)
            {
                var client = _listener.AcceptTcpClient();
                InBackground(() => Serve(client, redis));
            }
        });
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public void Dispose() => _listener.Dispose();

    private static void Serve(TcpClient accepted, IPEndPoint redis)
    {
        using var client = accepted;
        using var server = new TcpClient(redis.AddressFamily) { NoDelay = true };
        client.NoDelay = true;
        server.Connect(redis);
        InBackground(() => PassAnswers(server.GetStream(), client.GetStream()));
        client.GetStream().CopyTo(server.GetStream());
    }

    private static void PassAnswers(Stream server, Stream client)
    {
        using var sleeper = new PreciseSleeper();
        var buffer = new byte[1 << 20];
        var length = 0;
        var answers = 0L;
        while (server.Read(buffer.AsSpan(length)) is > 0 and var read)
        {
            var rest = buffer.AsSpan(0, length + read);
            while (RespReply.Read(rest, out _) is > 0 and var bytes)
            {
                answers++;
                if (answers % 500 == 0)
                {
                    sleeper.Sleep(20_000_000);
                }
                else if (answers % 50 == 25)
                {
                    sleeper.Sleep(2_000_000);
                }

                client.Write(rest[..bytes]);
                rest = rest[bytes..];
            }

            rest.CopyTo(buffer);
            length = rest.Length;
        }
    }

    /// <summary>The work ends with an exception when its socket is closed, which nobody needs to hear of.</summary>
    private static void InBackground(Action work) =>
        _ = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
