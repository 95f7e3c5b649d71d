using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Testbed.Benchmarks.Support;

/// <summary>
/// A TCP relay on loopback that imitates what lies between a client and its database: distance, a name or a balancer,
/// and their failures. Changes of its properties affect only new connections.
/// </summary>
internal sealed class Relay : IDisposable
{
    private readonly ConcurrentDictionary<int, Link> _links = new();
    private Socket _listener = Bind(new IPEndPoint(IPAddress.Loopback, 0));
    private int _accepted;
    private int _hung;

    public Relay(params string[] targets)
    {
        Targets = targets;
        Address = _listener.LocalEndPoint!.ToString()!;
        Listen();
    }

    public string Address { get; }

    /// <summary>
    /// Sees a client's data as it arrives, with the number of its connection, and cuts it into the pieces to forward.
    /// </summary>
    public Func<int, byte[], List<Piece>> Inspect { get; init; } = (_, bytes) => [new Piece(bytes)];

    /// <summary>The servers, to which new connections lead in turn.</summary>
    public IReadOnlyList<string> Targets { get; set; }

    public TimeSpan RoundTrip { get; set; }

    /// <summary>The time before a connection carries its first bytes, in addition to one round trip.</summary>
    public TimeSpan LoginDelay { get; set; }

    /// <summary>True if new connections are accepted, but never lead anywhere.</summary>
    public bool HangsLogins { get; set; }

    /// <summary>The number of connections accepted so far.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>The number of connections accepted while <see cref="HangsLogins"/> was set.</summary>
    public int Hung => Volatile.Read(ref _hung);

    /// <summary>The numbers of the open connections, in the order in which they were accepted.</summary>
    public IReadOnlyList<int> Open => [.. _links.Keys.Order()];

    /// <summary>The number of the connection on which a client last sent something.</summary>
    public int LastUsed { get; private set; }

    /// <summary>Drops all further data of the open connections, without telling either side.</summary>
    public void Vanish()
    {
        foreach (var link in _links.Values)
        {
            link.IsMute = true;
        }
    }

    /// <summary>Closes the given connections.</summary>
    public void Break(IEnumerable<int> numbers)
    {
        foreach (var number in numbers)
        {
            _links.GetValueOrDefault(number)?.Dispose();
        }
    }

    /// <summary>Refuses new connections until <see cref="Listen"/> is called, but keeps the port.</summary>
    public void Refuse()
    {
        using var former = _listener;
        _listener = Bind(IPEndPoint.Parse(Address));
    }

    public void Listen()
    {
        _listener.Listen();
        _ = AcceptAsync(_listener);
    }

    public void Dispose()
    {
        _listener.Dispose();
        Break(Open);
    }

    private static Socket Bind(IPEndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);

        // Two sockets share the port for a moment, because a port that is closed first can be taken by another test, or
        // stay in use by a child process that is just starting.
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        socket.Bind(address);
        return socket;
    }

    private async Task AcceptAsync(Socket listener)
    {
        while (true)
        {
            var client = await listener.AcceptAsync();
            _ = ForwardAsync(new Link(client), Interlocked.Increment(ref _accepted));
        }
    }

    private async Task ForwardAsync(Link link, int number)
    {
        _links[number] = link;
        try
        {
            var targets = Targets;
            if (HangsLogins)
            {
                link.IsMute = true;
                Interlocked.Increment(ref _hung);
            }
            else
            {
                // The round trip stands for the handshake of TCP, which loopback has already completed.
                await Task.Delay(LoginDelay + RoundTrip);
                await link.Server.ConnectAsync(IPEndPoint.Parse(targets[number % targets.Count]));
            }

            var requests = PassAsync(link, link.Client, link.Server, bytes =>
            {
                LastUsed = number;
                return Inspect(number, bytes);
            });
            var responses = link.Server.Connected ? PassAsync(link, link.Server, link.Client, null) : requests;
            await Task.WhenAny(requests, responses);
            if (link.IsMute)
            {
                await requests;
            }
        }
        finally
        {
            _links.TryRemove(number, out _);
            link.Dispose();
        }
    }

    /// <summary>Forwards one direction, with each piece half a round trip late.</summary>
    private async Task PassAsync(Link link, Socket from, Socket to, Func<byte[], List<Piece>>? received)
    {
        var travel = RoundTrip / 2;
        var pieces = Channel.CreateUnbounded<(long At, TimeSpan Delay, byte[] Bytes)>();
        _ = ReceiveAsync();
        await foreach (var (at, delay, bytes) in pieces.Reader.ReadAllAsync())
        {
            // Timers follow a coarser clock, so they can fire a few milliseconds early.
            while (delay - TimeProvider.System.GetElapsedTime(at) is { Ticks: > 0 } left)
            {
                await Task.Delay((int)Math.Ceiling(left.TotalMilliseconds));
            }

            if (!link.IsMute)
            {
                await to.SendAsync(bytes);
            }
        }

        async Task ReceiveAsync()
        {
            var buffer = new byte[1 << 16];
            try
            {
                while (await from.ReceiveAsync(buffer) is > 0 and var count)
                {
                    var data = buffer[..count];
                    foreach (var piece in received?.Invoke(data) ?? [new Piece(data)])
                    {
                        pieces.Writer.TryWrite((TimeProvider.System.GetTimestamp(), travel + piece.Delay, piece.Bytes));
                    }
                }
            }
            finally
            {
                pieces.Writer.Complete();
            }
        }
    }

    /// <summary>Data that is forwarded after a delay, in addition to half a round trip.</summary>
    internal readonly record struct Piece(byte[] Bytes, TimeSpan Delay = default);

    private sealed class Link : IDisposable
    {
        public Link(Socket client)
        {
            Client = client;
            Client.NoDelay = true;
        }

        public Socket Client { get; }

        public Socket Server { get; } = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

        public bool IsMute { get; set; }

        public void Dispose()
        {
            Client.Dispose();
            Server.Dispose();
        }
    }
}
