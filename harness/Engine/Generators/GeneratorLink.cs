using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using Testbed.Client;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Generators;

internal sealed class GeneratorLink : IAsyncDisposable
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_greetingTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_clockTimeout = TimeSpan.FromSeconds(2);

    private readonly GeneratorStream _stream;
    private readonly Func<long> _now;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<GeneratorEnd?> _end =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _reading;
    private TaskCompletionSource<(long Answered, long Theirs)>? _clock;
    private long _probe;
    private long _sentBytes;
    private int _inFlight;

    private GeneratorLink(GeneratorStream stream, Func<long> now, Action<byte[]> take)
    {
        _stream = stream;
        _now = now;
        _reading = Task.Run(() => ReadAsync(take));
    }

    /// <summary>How its work ended, with all events taken by then; null: it was lost.</summary>
    public Task<GeneratorEnd?> End => _end.Task;

    /// <summary>Operations in flight when it was asked last.</summary>
    public int InFlight => _end.Task.IsCompleted ? 0 : Volatile.Read(ref _inFlight);

    /// <summary>Bytes its client had sent by then.</summary>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    /// <summary>
    /// Connects as soon as the generator listens. Throws <see cref="ClusterStartException"/> where it ended,
    /// or did not within a minute.
    /// </summary>
    /// <param name="certificates">Directory with the cluster's certificate; null: no TLS.</param>
    /// <param name="take">Takes its events, a batch at a time.</param>
    public static async Task<GeneratorLink> ConnectAsync(
        GeneratorPlace place, string? certificates, Func<long> now, Action<byte[]> take,
        CancellationToken cancel)
    {
        for (var begun = Stopwatch.GetTimestamp(); ;)
        {
            if (await TryConnectAsync(place.Address, certificates, cancel)
                .ConfigureAwait(false) is { } connection)
            {
                return new GeneratorLink(connection, now, take);
            }

            if (place.Ended() is { } why)
            {
                throw new ClusterStartException(why);
            }

            if (Stopwatch.GetElapsedTime(begun) > s_startTimeout)
            {
                throw new ClusterStartException(
                    $"nothing is listening at {place.Address} after {s_startTimeout.TotalSeconds:0} s");
            }

            await Task.Delay(s_poll, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Gives it its job; throws <see cref="ClusterStartException"/> where it refuses, or says nothing.
    /// </summary>
    /// <param name="timeout">How long it may say nothing; null: a minute.</param>
    public async Task PrepareAsync(GeneratorJob job, CancellationToken cancel, TimeSpan? timeout = null)
    {
        await TellAsync(() => _stream.SendAsync(
            MessageKind.Job, job, GeneratorJson.Default.GeneratorJob, cancel)).ConfigureAwait(false);
        try
        {
            await Task.WhenAny(_ready.Task, _end.Task).WaitAsync(timeout ?? s_startTimeout, cancel)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new ClusterStartException("it stopped responding after it received its job");
        }

        if (_end.Task.IsCompleted)
        {
            var end = await _end.Task.ConfigureAwait(false);
            throw new ClusterStartException(end?.Problem ?? "it exited when it received its job");
        }
    }

    /// <summary>Asks its clock a few times; fewer answers, or none, where it is lost or too busy.</summary>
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
            await TellAsync(() => _stream.SendAsync(MessageKind.Clock, probe, cancel))
                .ConfigureAwait(false);
            try
            {
                await Task.WhenAny(answer.Task, _reading).WaitAsync(s_clockTimeout, cancel)
                    .ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                // Far too busy to say anything of use.
            }

            if (!answer.Task.IsCompletedSuccessfully)
            {
                break;
            }

            var (answered, theirs) = await answer.Task.ConfigureAwait(false);
            answers.Add(new ClockAnswer(asked, answered, theirs));
        }

        return answers;
    }

    /// <summary>Has it run its part; <see cref="End"/> says how that went.</summary>
    public Task RunAsync(RunOrder order) => TellAsync(() => _stream.SendAsync(
        MessageKind.Run, order, GeneratorJson.Default.RunOrder, CancellationToken.None));

    /// <summary>Has it begin nothing more.</summary>
    public Task StopAsync() =>
        TellAsync(() => _stream.SendAsync(MessageKind.Stop, default, CancellationToken.None));

    public async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync().ConfigureAwait(false);
        await _reading.ConfigureAwait(false);
    }

    /// <summary>Null: nobody listens there, or not yet.</summary>
    private static async Task<GeneratorStream?> TryConnectAsync(
        string address, string? certificates, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(s_greetingTimeout);
        GeneratorStream? connection = null;
        try
        {
            connection = new GeneratorStream(
                await ClusterCertificate.ConnectAsync(address, certificates, timeout.Token)
                    .ConfigureAwait(false));

            // What is between may take connections before anybody listens behind it: only an answer counts.
            await connection.SendAsync(MessageKind.Clock, new byte[sizeof(long)], timeout.Token)
                .ConfigureAwait(false);
            if (await connection.ReadAsync(timeout.Token).ConfigureAwait(false) is not null)
            {
                return connection;
            }
        }
        catch (Exception e) when (
            e is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            // Tried again.
        }

        await (connection?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>A generator that is gone shows in <see cref="End"/>, and need not be said twice.</summary>
    private static async Task TellAsync(Func<Task> tell)
    {
        try
        {
            await tell().ConfigureAwait(false);
        }
        catch (IOException)
        {
        }
    }

    private async Task ReadAsync(Action<byte[]> take)
    {
        while (await _stream.ReadAsync(CancellationToken.None).ConfigureAwait(false) is { } message)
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
