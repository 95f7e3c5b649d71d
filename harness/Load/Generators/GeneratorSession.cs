using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Testbed.Client;
using Testbed.Harness.Load.Workloads;

namespace Testbed.Harness.Load.Generators;

/// <summary>
/// The generator's side of a connection to the harness. Accepts a job, responds to clock probes and runs its share of
/// the load, until the connection closes.
/// </summary>
/// <param name="connect">Creates the client for a job. May throw <see cref="UsageException"/>.</param>
internal sealed class GeneratorSession(
    GeneratorStream stream, GeneratorClock clock, Func<GeneratorJob, IKvClient> connect)
{
    /// <summary>
    /// The size of a response to <see cref="MessageKind.Clock"/>, which holds the clock reading, the operations in
    /// flight, the bytes sent and the probe's sequence number.
    /// </summary>
    public const int ClockBytes = 28;

    private const string SentBytes = "network_tx_bytes";
    private const string OtherBuild =
        "the generator is a different build from this harness; if it runs from an image, rebuild the image with: harness image";

    private const int PractisingClients = 8;
    private const int MaxPractice = 500;
    private static readonly TimeSpan s_practice = TimeSpan.FromSeconds(2);

    private Connections? _client;
    private LoadGenerator? _generator;
    private SendingSink? _sink;
    private long _sentBytes;

    /// <summary>Serves the harness until it disconnects. Returns false if no job arrived in time.</summary>
    public async Task<bool> RunAsync(CancellationToken jobTimeout, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        using var idle = CancellationTokenSource.CreateLinkedTokenSource(jobTimeout, cancel);
        var running = Task.CompletedTask;
        try
        {
            while (await stream.ReadAsync(_client is null ? idle.Token : cancel)
                is { } message)
            {
                switch (message.Kind)
                {
                    case MessageKind.Clock when message.Content.Length == sizeof(long):
                        await TellClockAsync(message.Content);
                        break;
                    case MessageKind.Job when _client is null:
                        await PrepareAsync(message.Content);
                        break;
                    case MessageKind.Run when running.IsCompleted && _generator is not null:
                        var order = JsonSerializer.Deserialize(
                            message.Content, GeneratorJson.Default.RunOrder)!;
                        running = Task.Run(() => CarryOutAsync(order, stop.Token), CancellationToken.None);
                        break;
                    case MessageKind.Stop:
                        await stop.CancelAsync();
                        break;
                    default:
                        return _client is not null;
                }
            }
        }
        catch (IOException)
        {
            // The harness disconnected during a send.
        }
        finally
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (_client?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        return _client is not null;
    }

    private async Task PrepareAsync(byte[] content)
    {
        try
        {
            var job = JsonSerializer.Deserialize(content, GeneratorJson.Default.GeneratorJob)!;
            if (job.Build != GeneratorJob.ThisBuild)
            {
                throw new UsageException(OtherBuild);
            }

            var workload = KnownWorkloads.Of(job.Workload);
            _client = new Connections(
                job.Load.Connections, job.Client, clock.Time, one => connect(job with { Client = one }),
                job.Load.PinnedNodes > 0)
            {
                KeyPrefix = job.Workload.KeyPrefix,
            };
            _sink = new SendingSink(stream, clock.Time);
            _generator = new LoadGenerator(_client, workload, job.Load, _sink, clock);
            await _client.AwaitPinnedAsync();
            await _client.OpenForMeasuringAsync(job.Load, CancellationToken.None);
            await PractiseAsync(_client);
            _client.PrecompileFailurePaths();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Send any error to the harness, which reports it. A job from a different build may not even parse.
            var why = e is JsonException ? OtherBuild : e.Message.ReplaceLineEndings(" ");
            await EndAsync(null, why);
            return;
        }

        await stream.SendAsync(MessageKind.Ready, default, CancellationToken.None);
    }

    /// <summary>
    /// Warms up the JIT by reading a key that is never written. Otherwise the first seconds of the load would measure
    /// compilation. The harness gets the same effect from loading the records.
    /// </summary>
    private async Task PractiseAsync(Connections client)
    {
        var key = Encoding.UTF8.GetBytes(client.ProbeKey);
        var begun = clock.Time.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, PractisingClients).Select(async _ =>
        {
            for (var i = 0; i < MaxPractice && clock.Time.GetElapsedTime(begun) < s_practice; i++)
            {
                await client.GetAsync(key);
            }
        }));
    }

    private async Task TellClockAsync(byte[] probe)
    {
        var answer = new byte[ClockBytes];
        probe.CopyTo(answer, 20);
        BinaryPrimitives.WriteInt32LittleEndian(answer.AsSpan(8), _generator?.InFlight ?? 0);
        BinaryPrimitives.WriteInt64LittleEndian(answer.AsSpan(12), _sentBytes);
        BinaryPrimitives.WriteInt64LittleEndian(answer, clock.Nanos);
        await stream.SendAsync(MessageKind.Clock, answer, CancellationToken.None);

        // Refresh the byte count after responding, so that collecting the counters does not delay the clock response.
        _sentBytes = _client?.Counters().GetValueOrDefault(SentBytes) ?? 0;
    }

    private async Task CarryOutAsync(RunOrder order, CancellationToken stop)
    {
        clock.OriginNanos = order.OriginNanos;
        using var end = new CancellationTokenSource();
        var sending = _sink!.RunAsync(end.Token);
        var cpuBefore = BeginCountingAsync(order.CountFromNanos, end.Token);
        LoadReport? report = null;
        string? problem = null;
        try
        {
            var warmupNanos = order.CountFromNanos - order.StartNanos;
            report = await _generator!.RunAsync(order.DurationNanos, warmupNanos, order.StartNanos, stop);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            problem = e.Message.ReplaceLineEndings(" ");
        }

        await end.CancelAsync();
        await sending;
        var before = await cpuBefore;
        _client!.EndCounting();
        await EndAsync(report, problem ?? _client.Fault, Environment.CpuUsage.TotalTime - before);
    }

    /// <summary>Waits for the start of the measurement, and returns the CPU time used until then.</summary>
    private async Task<TimeSpan> BeginCountingAsync(long nanos, CancellationToken sooner)
    {
        await clock.DelayUntilAsync(nanos, sooner).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _client!.BeginCounting();
        return Environment.CpuUsage.TotalTime;
    }

    private Task EndAsync(LoadReport? report, string? problem, TimeSpan cpu = default) => stream.SendAsync(
        MessageKind.End,
        new GeneratorEnd(report, _client?.Counters() ?? new Dictionary<string, long>(), problem, cpu.TotalSeconds),
        GeneratorJson.Default.GeneratorEnd, CancellationToken.None);
}
