using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Testbed.Tests.Unit.Clients;

/// <summary>An HTTP server on loopback that keeps its requests, and answers with a test's bytes, as Latin-1.</summary>
internal sealed class HttpStandIn : IDisposable
{
    private const string UnframedHead = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Func<string, string?> _answer;
    private int _connections;

    /// <param name="answer">Gets the whole request. Null hangs up.</param>
    public HttpStandIn(Func<string, string?> answer)
    {
        _answer = answer;
        _listener.Start();
        Address = _listener.LocalEndpoint.ToString()!;
        _ = Task.Run(AcceptAsync);
    }

    public string Address { get; }

    public int Connections => Volatile.Read(ref _connections);

    public ConcurrentQueue<string> Requests { get; } = new();

    public static string Answer(int status, string body = "", string header = "Server: test") =>
        $"HTTP/1.1 {status} X\r\n{header}\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    /// <summary>An answer that ends with its connection.</summary>
    public static string Unframed(string body) => UnframedHead + body;

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            var socket = await _listener.AcceptSocketAsync();
            Interlocked.Increment(ref _connections);
            _ = ServeAsync(socket);
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        using var stream = new NetworkStream(socket, ownsSocket: true);
        using var reader = new StreamReader(stream, Encoding.Latin1);

        // The client's search for a TLS mismatch begins with a byte that is no letter.
        while (await reader.ReadLineAsync() is [>= 'A' and <= 'Z', ..] request)
        {
            char[] body = [];
            while (await reader.ReadLineAsync() is [_, ..] header)
            {
                request += "\n" + header;
                if (header.Split(": ") is ["Content-Length", var length])
                {
                    body = new char[int.Parse(length, CultureInfo.InvariantCulture)];
                }
            }

            if (body.Length > 0)
            {
                await reader.ReadBlockAsync(body);
            }

            request += "\n\n" + new string(body);
            Requests.Enqueue(request);
            if (_answer(request) is not { } answer)
            {
                return;
            }

            await stream.WriteAsync(Encoding.Latin1.GetBytes(answer));
            if (answer.StartsWith(UnframedHead[..^2], StringComparison.Ordinal))
            {
                return;
            }
        }
    }
}
