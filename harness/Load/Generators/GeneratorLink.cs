using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Load.Generators;

internal sealed class GeneratorLink : IAsyncDisposable
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_greetingTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_clockTimeout = TimeSpan.FromSeconds(2);

    private readonly GeneratorStream _stream;
    private readonly Func<long> _now;
    private readonly TimeProvider _time;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<GeneratorEnd?> _end =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _reading;
    private TaskCompletionSource<(long Answered, long Theirs)>? _clock;
    private long _probe;
    private long _sentBytes;
    private int _inFlight;

    private GeneratorLink(GeneratorStream stream, Func<long> now, TimeProvider time, Action<byte[]> take)
    {
        _stream = stream;
        _now = now;
        _time = time;
        _reading = Task.Run(() => ReadAsync(take));
    }

    /// <summary>
    /// Completes with the generator's result after all its events were received, or with null if it was lost.
    /// </summary>
    public Task<GeneratorEnd?> End => _end.Task;

    /// <summary>The number of operations in flight at the last poll.</summary>
    public int InFlight => _end.Task.IsCompleted ? 0 : Volatile.Read(ref _inFlight);

    /// <summary>The bytes that the generator's client had sent at the last poll.</summary>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    /// <summary>
    /// Connects as soon as the generator is listening. Throws <see cref="ClusterStartException"/> if it exits or is not
    /// listening within a minute.
    /// </summary>
    /// <param name="certificates">The directory of the cluster's certificate, or null without TLS.</param>
    /// <param name="take">Receives each batch of events.</param>
    public static async Task<GeneratorLink> ConnectAsync(
        GeneratorPlace place, string? certificates, Func<long> now, TimeProvider time, Action<byte[]> take,
        CancellationToken cancel)
    {
        await foreach (var _ in time.PollAsync(s_poll, s_startTimeout, cancel))
        {
            if (await TryConnectAsync(place.Address, certificates, time, cancel) is { } connection)
            {
                return new GeneratorLink(connection, now, time, take);
            }

            if (place.Ended() is { } why)
            {
                throw new ClusterStartException(why);
            }
        }

        throw new ClusterStartException($"nothing is listening at {place.Address} after {s_startTimeout.TotalSeconds:0} s");
    }

    /// <summary>
    /// Sends the job. Throws <see cref="ClusterStartException"/> if the generator rejects it or does not respond.
    /// </summary>
    /// <param name="timeout">The response timeout, or null for one minute.</param>
    public async Task PrepareAsync(GeneratorJob job, CancellationToken cancel, TimeSpan? timeout = null)
    {
        await TellAsync(() => _stream.SendAsync(MessageKind.Job, job, GeneratorJson.Default.GeneratorJob, cancel));
        try
        {
            await Task.WhenAny(_ready.Task, _end.Task).WaitAsync(timeout ?? s_startTimeout, _time, cancel);
        }
        catch (TimeoutException)
        {
            throw new ClusterStartException("the generator stopped responding after it received its job");
        }

        if (_end.Task.IsCompleted)
        {
            var end = await _end.Task;
            throw new ClusterStartException(end?.Problem ?? "the generator exited when it received its job");
        }
    }

    /// <summary>Samples the generator's clock several times. Returns fewer samples if it is lost or too busy.</summary>
    public async Task<IReadOnlyList<ClockAnswer>> AskClockAsync(int times, CancellationToken cancel)
    {
        var answers = new List<ClockAnswer>(times);
        var probe = new byte[sizeof(long)];
        for (var i = 0; i < times && !_reading.IsCompleted; i++)
        {
            var answer = new TaskCompletionSource<(long Answered, long Theirs)>(
                TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref _clock, answer);
            BinaryPrimitives.WriteInt64LittleEndian(probe, Interlocked.Increment(ref _probe));
            var asked = _now();
            await TellAsync(() => _stream.SendAsync(MessageKind.Clock, probe, cancel));
            try
            {
                await Task.WhenAny(answer.Task, _reading).WaitAsync(s_clockTimeout, _time, cancel);
            }
            catch (TimeoutException)
            {
                // A response this late would be useless for estimating the offset.
            }

            if (!answer.Task.IsCompletedSuccessfully)
            {
                break;
            }

            var (answered, theirs) = await answer.Task;
            answers.Add(new ClockAnswer(asked, answered, theirs));
        }

        return answers;
    }

    /// <summary>Tells the generator to run its share of the load. <see cref="End"/> provides the result.</summary>
    public Task RunAsync(RunOrder order) => TellAsync(() => _stream.SendAsync(
        MessageKind.Run, order, GeneratorJson.Default.RunOrder, CancellationToken.None));

    /// <summary>Tells the generator to stop issuing operations.</summary>
    public Task StopAsync() =>
        TellAsync(() => _stream.SendAsync(MessageKind.Stop, default, CancellationToken.None));

    public async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync();
        await _reading;
    }

    /// <summary>Tries to connect once. Returns null if the generator is not listening yet.</summary>
    private static async Task<GeneratorStream?> TryConnectAsync(
        string address, string? certificates, TimeProvider time, CancellationToken cancel)
    {
        using var timeout = new TimeLimit(s_greetingTimeout, time, cancel);
        GeneratorStream? connection = null;
        try
        {
            connection = new GeneratorStream(
                await ClusterCertificate.ConnectAsync(address, certificates, timeout.Token));

            // A port forwarder may accept connections before the generator listens, so require a response.
            await connection.SendAsync(MessageKind.Clock, new byte[sizeof(long)], timeout.Token);
            if (await connection.ReadAsync(timeout.Token) is not null)
            {
                return connection;
            }
        }
        catch (Exception e) when (
            e is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            // The caller retries.
        }

        await (connection?.DisposeAsync() ?? ValueTask.CompletedTask);
        cancel.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>
    /// Sends a message and ignores I/O errors, since <see cref="End"/> already reports a lost generator.
    /// </summary>
    private static async Task TellAsync(Func<Task> tell)
    {
        try
        {
            await tell();
        }
        catch (IOException)
        {
        }
    }

    private async Task ReadAsync(Action<byte[]> take)
    {
        while (await _stream.ReadAsync(CancellationToken.None) is { } message)
        {
            var content = message.Content;
            switch (message.Kind)
            {
                case MessageKind.Clock when content.Length == GeneratorSession.ClockBytes:
                    var answered = _now();
                    Volatile.Write(ref _inFlight, BinaryPrimitives.ReadInt32LittleEndian(content.AsSpan(8)));
                    Interlocked.Exchange(
                        ref _sentBytes, BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(12)));
                    if (BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(20))
                        == Interlocked.Read(ref _probe))
                    {
                        Volatile.Read(ref _clock)?.TrySetResult(
                            (answered, BinaryPrimitives.ReadInt64LittleEndian(content)));
                    }

                    break;
                case MessageKind.Events:
                    take(content);
                    break;
                case MessageKind.Ready:
                    _ready.TrySetResult();
                    break;
                case MessageKind.End:
                    _end.TrySetResult(
                        JsonSerializer.Deserialize(content, GeneratorJson.Default.GeneratorEnd));
                    break;
            }
        }

        _end.TrySetResult(null);
    }
}
