using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients.Exec;

/// <summary>
/// Drives a client program written in any language. The program reads requests from standard input and writes replies
/// to standard output as JSON lines; see <see cref="ExecMessages"/>. Any number of requests may be in flight, and
/// replies may arrive in any order. One thread writes and another reads.
/// </summary>
internal sealed class ExecClient : ExternalClient
{
    /// <summary>The setting that names a log file for the program's standard error.</summary>
    public const string LogSetting = "log";

    private const int BatchBytes = 64 * 1024;
    private const int MaxLineBytes = 32 * 1024 * 1024;
    private const int MaxNonsense = 100;
    private const int ShownBytes = 80;
    private const int WriteTimeoutMillis = 10_000;
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly ExecProgram _program;
    private readonly IReadOnlyList<string> _nodes;
    private readonly IReadOnlyDictionary<string, IReadOnlyList<string>> _ports;
    private readonly Dictionary<string, string> _settings;
    private readonly TimeSpan _initTimeout;
    private readonly ExecErrors _errors;
    private readonly ConcurrentDictionary<long, ExecCall> _calls = new();
    private readonly BlockingCollection<ExecCall> _queue = [];
    private readonly ManualResetEventSlim _ready = new();
    private readonly Thread _writer;
    private readonly Thread _reader;
    private readonly ITimer _timer;
    private volatile bool _gone;
    private volatile bool _hasLocalReads;
    private long _lastNumber = ExecMessages.Init;
    private long _writingSince;
    private long _sentBytes;
    private long _receivedBytes;
    private int _nonsense;

    public ExecClient(ExternalClientOptions options)
        : this(options, TimeSpan.FromSeconds(10))
    {
    }

    internal ExecClient(ExternalClientOptions options, TimeSpan initTimeout)
        : base(options)
    {
        _initTimeout = initTimeout;
        _nodes = options.OwnNodes;
        _ports = options.Ports;
        _settings = options.Settings.Where(setting => setting.Key != LogSetting).ToDictionary();
        _errors = new ExecErrors(options.Redact);
        _program = ExecProgram.Start(options, options.Settings.GetValueOrDefault(LogSetting));
        _writer = new Thread(Write) { IsBackground = true, Name = "testbed exec writer" };
        _reader = new Thread(Read) { IsBackground = true, Name = "testbed exec reader" };
        _reader.Start();
        _writer.Start();
        _timer = Time.CreateTimer(static client => ((ExecClient)client!).Sweep(), this, Tick, Tick);
    }

    public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>
    {
        ["program_rx_bytes"] = Interlocked.Read(ref _receivedBytes),
        [ClientCounterNames.ProgramBytes] = Interlocked.Read(ref _sentBytes),
        ["nonsense_lines"] = Volatile.Read(ref _nonsense),
    };

    protected override void Begin(KvOperation operation)
    {
        var call = new ExecCall(operation, Interlocked.Increment(ref _lastNumber),
            Time.After(operation.TimeoutMicros / 1000));
        _calls[call.Number] = call;

        // If the program has exited, this call may have been added after the pending calls were failed. Fail it now.
        if (_gone || !_queue.TryAdd(call))
        {
            Sweep();
        }
    }

    protected override ValueTask CloseAsync()
    {
        Sweep();
        return ValueTask.CompletedTask;
    }

    protected override async ValueTask ReleaseAsync()
    {
        await _timer.DisposeAsync();
        await Task.Run(Release);
    }

    private void Release()
    {
        _gone = true;
        _queue.CompleteAdding();
        _ready.Set();

        // The input can be closed only after the writer has stopped. If the writer is blocked because the program is
        // not reading, kill the program first.
        if (!_writer.Join(Tick))
        {
            _program.Kill();
            _writer.Join();
        }

        _program.Stop();

        // A surviving child process may keep the output pipe open. In that case, abandon the reader.
        if (_reader.Join(EndTimeout))
        {
            _program.Dispose();
        }
    }

    private void Write()
    {
        var text = new ArrayBufferWriter<byte>(BatchBytes);
        using var json = ExecMessages.Writer(text);
        try
        {
            ExecMessages.WriteInit(json, _nodes, _ports, _settings);
            EndLine(json, text);
            Flush(text);
            if (!_ready.Wait(_initTimeout))
            {
                GiveUp(string.Create(CultureInfo.InvariantCulture,
                    $"did not reply to the 'init' request within {_initTimeout.TotalSeconds} s{_program.Words}"));
                return;
            }

            foreach (var first in _queue.GetConsumingEnumerable())
            {
                var call = first;
                do
                {
                    if (call.TryWrite())
                    {
                        ExecMessages.Write(json, call.Number, call.Operation, _hasLocalReads);
                        EndLine(json, text);
                        call.Operation.Sends++;
                        call.Written();
                    }
                }
                while (text.WrittenCount < BatchBytes && _queue.TryTake(out call!));
                Flush(text);
            }
        }
        catch (IOException)
        {
            // Usually the program has exited. The reader detects that too, and gives a better message.
            if (!_reader.Join(EndTimeout))
            {
                GiveUp("has closed its standard input" + _program.Words);
            }
        }
    }

    private static void EndLine(Utf8JsonWriter json, ArrayBufferWriter<byte> text)
    {
        text.Write("\n"u8);
        json.Reset();
    }

    private void Flush(ArrayBufferWriter<byte> text)
    {
        if (text.WrittenCount == 0)
        {
            return;
        }

        Volatile.Write(ref _writingSince, Time.NowMillis());
        _program.Input.Write(text.WrittenSpan);
        _program.Input.Flush();
        Volatile.Write(ref _writingSince, 0);
        Interlocked.Add(ref _sentBytes, text.WrittenCount);
        text.ResetWrittenCount();
    }

    private void Read()
    {
        var buffer = new byte[BatchBytes];
        var length = 0;
        try
        {
            while (!_gone
                && _program.Output.Read(buffer, length, buffer.Length - length) is > 0 and var count)
            {
                Interlocked.Add(ref _receivedBytes, count);
                length = TakeLines(buffer, length, length + count);
                if (length == buffer.Length)
                {
                    if (length >= MaxLineBytes)
                    {
                        Nonsense(buffer, FormattableString.Invariant($"a line must not exceed {MaxLineBytes >> 20} MiB"));
                        break;
                    }

                    Array.Resize(ref buffer, length * 2);
                }
            }
        }
        catch (Exception broken) when (broken is IOException or ObjectDisposedException)
        {
            // Treat this as the end of the output.
        }

        if (!IsClosed)
        {
            GiveUp(_program.End());
        }
    }

    /// <summary>Handles all complete lines, moves the remainder to the front, and returns its length.</summary>
    private int TakeLines(byte[] buffer, int seen, int length)
    {
        var from = 0;
        for (var next = seen; buffer.AsSpan(next, length - next).IndexOf((byte)'\n') is >= 0 and var at;)
        {
            Take(buffer.AsSpan(from, next + at - from));
            next += at + 1;
            from = next;
        }

        buffer.AsSpan(from, length - from).CopyTo(buffer);
        return length - from;
    }

    private void Take(ReadOnlySpan<byte> line)
    {
        var reply = ExecMessages.Read(line);
        if (reply.To == ExecMessages.Init)
        {
            if (reply.RefusesInit)
            {
                GiveUp("rejected the 'init' request with " + _errors.Phrase(reply.Code, reply.Text));
            }

            _hasLocalReads = reply.HasLocalReads;
            _ready.Set();
        }
        else if (reply.To <= 0 || reply.To > Interlocked.Read(ref _lastNumber))
        {
            if (!line.Trim(" \t\r"u8).IsEmpty)
            {
                Nonsense(line, ExecMistakes.OfLine(line));
            }
        }
        else if (_calls.TryGetValue(reply.To, out var call))
        {
            if (ExecAnswers.Of(call, reply, _errors) is not { } answer)
            {
                // The request stays open until a valid reply arrives or it times out.
                Nonsense(line, ExecMistakes.OfReply(call, reply));
            }
            else if (call.TryEnd(out _))
            {
                _calls.TryRemove(reply.To, out _);
                if (ExecAnswers.LacksTransactions(call, reply))
                {
                    Blame($"does not support transactions ({answer.Reason}); use another --workload");
                }

                if (ExecAnswers.IsRetryable(call, reply, answer)
                    && call.NextAttempt(Interlocked.Increment(ref _lastNumber), answer.Reason, Time) is { } retry)
                {
                    _ = RetryAsync(retry);
                    return;
                }

                End(call.Operation, answer with { MayBeForwarded = !_hasLocalReads });
            }
        }
    }

    private async Task RetryAsync(ExecCall call)
    {
        // Register the call before the backoff, so that Sweep fails it if the program exits or the client is closed.
        _calls[call.Number] = call;
        await Task.Delay(TimeSpan.FromMilliseconds(call.BackoffMillis), Time);
        try
        {
            _queue.Add(call);
        }
        catch (InvalidOperationException)
        {
            // The client was disposed during the backoff.
            Sweep();
        }
    }

    private void Nonsense(ReadOnlySpan<byte> line, string rule)
    {
        var shown = LastWords.Plain(Encoding.UTF8.GetString(line[..Math.Min(line.Length, ShownBytes)]));
        var cut = line.Length > ShownBytes ? "..." : "";
        var text = $"wrote '{shown}{cut}' to its standard output, which is not a reply; {rule}";
        if (Interlocked.Increment(ref _nonsense) < MaxNonsense && line.Length < MaxLineBytes)
        {
            Blame(text);
        }
        else
        {
            GiveUp(text);
        }
    }

    private void Blame(string what) => ReportFault($"the client program {_program.Name} {what}");

    private void GiveUp(string what)
    {
        if (!IsClosed)
        {
            Blame(what);
        }

        _gone = true;
        _program.Kill();
        Sweep();
    }

    /// <summary>Ends the calls that have timed out, or all calls if no more replies can arrive.</summary>
    private void Sweep()
    {
        var now = Time.NowMillis();
        if (!_gone && Volatile.Read(ref _writingSince) is > 0 and var since
            && now - since > WriteTimeoutMillis)
        {
            GiveUp(string.Create(CultureInfo.InvariantCulture,
                $"has read nothing from its standard input for {WriteTimeoutMillis / 1000} s{_program.Words}"));
            return;
        }

        var reason = IsClosed ? "client closed" : _gone ? "the client program ended" : null;
        foreach (var (number, call) in _calls)
        {
            if ((reason is not null || now >= call.DeadlineMillis) && call.TryEnd(out var mayHaveEffect))
            {
                _calls.TryRemove(number, out _);
                End(call.Operation, new ClientAnswer(
                    mayHaveEffect && !call.IsRead ? Outcome.Unknown : Outcome.Failed,
                    reason ?? call.LastError ?? "no answer before the deadline"));
            }
        }
    }
}
