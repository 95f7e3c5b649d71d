using System.Globalization;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Docker;

/// <summary>
/// Logs Docker's events for a cluster's containers (start, die, kill, oom, pause, ...) to a file. The log provides
/// independent evidence that the injected faults happened.
/// </summary>
internal sealed class EngineEvents : IAsyncDisposable
{
    private const int MaxLines = 100_000;
    private readonly CancellationTokenSource _end = new();
    private readonly StreamWriter _file;
    private readonly Task _listening;
    private int _lines;

    public EngineEvents(Engine engine, string cluster, string path)
    {
        _file = new StreamWriter(path, append: false) { AutoFlush = true };
        _listening = ListenAsync(engine, cluster);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _listening;
        await _file.DisposeAsync();
        _end.Dispose();
    }

    private async Task ListenAsync(Engine engine, string cluster)
    {
        try
        {
            var filters = Engine.Filter(ContainerLabels.Cluster, cluster);
            filters["type"] = new Dictionary<string, bool> { ["container"] = true };
            await engine.Client.System.MonitorEventsAsync(
                new ContainerEventsParameters { Filters = filters }, new InlineProgress<Message>(Write),
                _end.Token);
        }
        catch (Exception)
        {
            // The event stream ends on disposal or when Docker stops. Ignore this, because the event log is optional.
        }
    }

    private void Write(Message message)
    {
        if (_end.IsCancellationRequested || ++_lines > MaxLines)
        {
            return;
        }

        var attributes = message.Actor?.Attributes;
        var time = DateTimeOffset.FromUnixTimeMilliseconds((message.TimeNano ?? 0) / 1_000_000);
        _file.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{time:yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {Attribute(ContainerLabels.Node)} {message.Action}{Suffix("exitCode")}{Suffix("signal")}"));

        string Attribute(string name) => attributes is not null && attributes.TryGetValue(name, out var value)
            ? value : "";
        string Suffix(string name) => Attribute(name) is { Length: > 0 } value ? $" {name}={value}" : "";
    }
}
