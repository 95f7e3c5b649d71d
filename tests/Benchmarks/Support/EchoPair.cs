using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Clusters.Links;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Benchmarks.Support;

/// <summary>
/// A server in this process that sends back what it gets, and two connections to it: one past a link proxy,
/// one through it.
/// </summary>
internal sealed class EchoPair : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-benchmark-").FullName;
    private readonly string[] _addresses = [.. Ports.Choose(2).Select(Ports.Loopback)];
    private readonly NodeProcess _proxy;
    private readonly byte[] _buffer;

    private EchoPair(int messageBytes)
    {
        _buffer = new byte[messageBytes];
        _listener.Start();
        var plan = new LinkPlan([_listener.LocalEndpoint.ToString()!], _ => _addresses[0]);
        var log = Path.Combine(_directory, "links.log");
        string[] words = [.. LinkProgram.Command(), .. plan.Arguments(_addresses[1], exitWithParent: true)];
        _proxy = new NodeProcess("the link proxy", NodeProgram.StartInfo(words, log, tied: true), log);
    }

    public Socket Direct { get; } = New();

    public Socket Proxied { get; } = New();

    public static async Task<EchoPair> StartAsync(int messageBytes, CancellationToken cancel)
    {
        var pair = new EchoPair(messageBytes);
        using var control =
            await LinkControl.ConnectAsync(pair._addresses[1], TimeSpan.FromSeconds(30), TimeProvider.System, cancel)
             ?? throw new InvalidOperationException("the link proxy did not start");
        await pair.Direct.ConnectAsync(pair._listener.LocalEndpoint, cancel);
        pair.Serve(await pair._listener.AcceptSocketAsync(cancel));
        await pair.Proxied.ConnectAsync(IPEndPoint.Parse(pair._addresses[0]), cancel);
        pair.Serve(await pair._listener.AcceptSocketAsync(cancel));
        return pair;
    }

    /// <summary>Has the proxy delay what is sent to the server; 0: not at all.</summary>
    public async Task DelayAsync(int micros, CancellationToken cancel)
    {
        using var control =
            await LinkControl.ConnectAsync(_addresses[1], TimeSpan.FromSeconds(30), TimeProvider.System, cancel)
             ?? throw new InvalidOperationException("the link proxy has ended");
        await control.AskAsync(FormattableString.Invariant($"rules client>n0:delay={micros / 1e3}"), cancel);
    }

    /// <summary>CPU time of the proxy so far.</summary>
    public TimeSpan ProxyCpu()
    {
        using var process = Process.GetProcessById(_proxy.Pid);
        return process.TotalProcessorTime;
    }

    /// <summary>Median of so many round trips one after another, in microseconds.</summary>
    public double RoundTrips(Socket socket, int count)
    {
        var micros = new double[count];
        for (var i = 0; i < count; i++)
        {
            var begun = Stopwatch.GetTimestamp();
            socket.Send(_buffer);
            for (var got = 0; got < _buffer.Length;)
            {
                got += socket.Receive(_buffer, got, _buffer.Length - got, SocketFlags.None);
            }

            micros[i] = Stopwatch.GetElapsedTime(begun).TotalMicroseconds;
        }

        Array.Sort(micros);
        return micros[count / 2];
    }

    public async ValueTask DisposeAsync()
    {
        Direct.Dispose();
        Proxied.Dispose();
        _listener.Dispose();
        await _proxy.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static Socket New() =>
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private void Serve(Socket socket)
    {
        socket.NoDelay = true;
        var thread = new Thread(() =>
        {
            var buffer = new byte[_buffer.Length];
            try
            {
                while (socket.Receive(buffer) is > 0 and var count)
                {
                    socket.Send(buffer, 0, count, SocketFlags.None);
                }
            }
            catch (SocketException)
            {
                // The proxy ended with its connections.
            }

            socket.Dispose();
        })
        { IsBackground = true, Name = "echo" };
        thread.Start();
    }
}
