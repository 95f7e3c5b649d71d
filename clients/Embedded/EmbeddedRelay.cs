using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Testbed.Clients.Exec;

namespace Testbed.Clients.Embedded;

/// <summary>
/// Exposes one process of a client program on a TCP port, so that probes, clients and load generators can reach it like
/// any node. The port opens when the program replies to init, and closes when its output ends. The relay runs outside
/// the node, so faults, exit codes, CPU time and memory apply only to the program.
/// </summary>
public sealed class EmbeddedRelay : IAsyncDisposable
{
    /// <summary>The error code that the relay returns when it cannot parse the program's output.</summary>
    internal const int BrokenProtocol = int.MinValue;

    private const int MaxLineBytes = 32 * 1024 * 1024;

    /// <summary>An unanswered request is dropped after this many later requests.</summary>
    private const int MaxUnanswered = 1 << 20;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private readonly Stream _input;
    private readonly Action<string> _log;
    private readonly StrayOutput _stray;
    private readonly TimeProvider _time;
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _writing = new(1);
    private readonly Task _running;

    // Each client numbers its own requests, so the relay renumbers them. The key is the number that the program sees.
    private readonly ConcurrentDictionary<long, (Stream Client, long Number)> _requests = new();
    private long _lastNumber = ExecMessages.Init;
    private volatile string? _breach;
    private Task? _closingInput;
    private Task? _accepting;

    /// <param name="input">The program's standard input.</param>
    /// <param name="output">The program's standard output.</param>
    /// <param name="log">Writes a line to the node's log.</param>
    public EmbeddedRelay(
        IPEndPoint address, Stream input, Stream output, Action<string> log, StrayOutput stray, TimeProvider time)
    {
        _input = input;
        _log = log;
        _stray = stray;
        _time = time;
        _listener = new TcpListener(address);
        _running = RunAsync(output);
    }

    /// <summary>Asks the program to exit by closing its input once the current request has been written.</summary>
    public void CloseInput() => _closingInput ??= CloseInputAsync();

    public async ValueTask DisposeAsync()
    {
        // Limit the wait, so that a pipe that never closes cannot block the node's restart.
        await Task.WhenAll(_stop.CancelAsync(), _running, _closingInput ?? Task.CompletedTask)
            .WaitAsync(CloseTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
    }

    private async Task CloseInputAsync()
    {
        try
        {
            // The semaphore is never released, because no request may follow.
            await _writing.WaitAsync(_stop.Token);
            await _input.DisposeAsync();
        }
        catch (Exception e) when (IsEnd(e))
        {
            // The program has already exited.
        }
    }

    private async Task RunAsync(Stream output)
    {
        try
        {
            await _input.WriteAsync(InitLine(), _stop.Token);
            await PassRepliesAsync(output);
        }
        catch (Exception e) when (e is InvalidDataException or SocketException)
        {
            _log("error: " + e.Message);
        }
        catch (Exception e) when (IsEnd(e))
        {
            // The host detects and reports the program's exit.
        }

        await _stop.CancelAsync();
        await (_accepting ?? Task.CompletedTask);
        _listener.Dispose();

        // If the program is still running, closing its input tells it to exit.
        await _input.DisposeAsync();
        await output.DisposeAsync();
    }

    private static byte[] InitLine()
    {
        var text = new ArrayBufferWriter<byte>();
        using var json = ExecMessages.Writer(text);
        ExecMessages.WriteInit(json, []);
        return [.. text.WrittenSpan, (byte)'\n'];
    }

    private async Task PassRepliesAsync(Stream output)
    {
        try
        {
            await ReadLinesAsync(output, PassReplyAsync);
        }
        catch (InvalidDataException e) when (_accepting is not null)
        {
            // Keep the pipes open. Closing them would make the program exit, which would count as a crash.
            _log("error: " + e.Message);
            _breach = e.Message;
            foreach (var number in _requests.Keys)
            {
                await RefuseAsync(number);
            }

            await output.CopyToAsync(Stream.Null, _stop.Token);
        }
    }

    private async ValueTask RefuseAsync(long number)
    {
        var error = new JsonObject
        {
            ["type"] = "error", ["code"] = BrokenProtocol, ["text"] = _breach, ["in_reply_to"] = number,
        };
        var line = new JsonObject { ["body"] = error }.ToJsonString() + "\n";
        await PassReplyAsync(Encoding.UTF8.GetBytes(line));
    }

    private async ValueTask PassReplyAsync(byte[] line)
    {
        var number = MessageNumber.OfReply(line) ?? default;
        if (_requests.TryRemove(number.Value, out var request))
        {
            try
            {
                await request.Client.WriteAsync(number.Replace(line, request.Number), _stop.Token);
            }
            catch (Exception e) when (IsEnd(e))
            {
                // This client has disconnected, but others are still waiting for replies.
            }
        }
        else if (number.Value == ExecMessages.Init && _accepting is null)
        {
            Open(ExecMessages.Read(line));
        }
        else if (_breach is null && _stray.Add(line) is { } complaint)
        {
            _log(complaint);
        }
    }

    private void Open(in ExecReply init)
    {
        if (init.RefusesInit)
        {
            throw new InvalidDataException("the program rejected the 'init' request: " + init.Text);
        }

        _listener.Start();
        _accepting = AcceptAsync();
    }

    private async Task AcceptAsync()
    {
        var clients = new List<Task>();
        try
        {
            while (true)
            {
                var socket = await _listener.AcceptSocketAsync(_stop.Token);
                clients.RemoveAll(client => client.IsCompleted);
                clients.Add(Task.Run(() => ServeAsync(socket), CancellationToken.None));
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            _listener.Stop();
            await Task.WhenAll(clients);
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        try
        {
            using var client = new NetworkStream(socket, ownsSocket: true);
            socket.NoDelay = true;
            await ReadLinesAsync(client, line => PassRequestAsync(client, line));
        }
        catch (Exception e) when (IsEnd(e) || e is InvalidDataException)
        {
            // The client will notice that its connection was closed.
        }
    }

    private async ValueTask PassRequestAsync(Stream client, byte[] line)
    {
        var number = MessageNumber.OfRequest(line) ?? throw new InvalidDataException("received an invalid request");
        await _writing.WaitAsync(_stop.Token);
        try
        {
            _lastNumber++;
            _requests[_lastNumber] = (client, number.Value);
            _requests.TryRemove(_lastNumber - MaxUnanswered, out _);
            if (_breach is not null)
            {
                await RefuseAsync(_lastNumber);
                return;
            }

            await _input.WriteAsync(number.Replace(line, _lastNumber), _stop.Token);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>
    /// Reads lines, including their line breaks. Drops an unterminated last line, which a kill has truncated.
    /// </summary>
    private async Task ReadLinesAsync(Stream stream, Func<byte[], ValueTask> take)
    {
        var reader = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 64 * 1024));
        var searched = 0L;
        ReadResult read;
        do
        {
            read = await reader.ReadAsync(_stop.Token);
            var rest = read.Buffer;
            while (rest.Slice(searched).PositionOf((byte)'\n') is { } lineBreak)
            {
                var end = rest.GetPosition(1, lineBreak);
                await take(rest.Slice(0, end).ToArray());
                rest = rest.Slice(end);
                searched = 0;
            }

            if (rest.Length > MaxLineBytes)
            {
                throw new InvalidDataException("the program wrote a line of more than 32 MiB to standard output; write logs to standard error");
            }

            searched = rest.Length;
            reader.AdvanceTo(rest.Start, rest.End);
        }
        while (!read.IsCompleted);
    }

    private static bool IsEnd(Exception e) =>
        e is IOException or SocketException or ObjectDisposedException or OperationCanceledException;
}
