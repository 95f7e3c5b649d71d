using System.Collections.Concurrent;
using System.Globalization;
using Docker.DotNet.Models;
using Testbed.Harness.Attached.Containers;
using Testbed.Results;

namespace Testbed.Harness.Docker.Attached;

/// <summary>Collects Docker's events about the containers that are no nodes.</summary>
internal sealed class NeighbourWatch : IAsyncDisposable
{
    private const int MaxEvents = 1000;

    private readonly ConcurrentQueue<(long Timestamp, NeighbourEvent Event)> _events = new();
    private readonly CancellationTokenSource _end = new();
    private readonly IReadOnlyList<Neighbour> _neighbours;
    private readonly TimeProvider _time;
    private readonly Task _listening;

    public NeighbourWatch(Engine engine, IReadOnlyList<Neighbour> neighbours, TimeProvider time)
    {
        _neighbours = neighbours;
        _time = time;
        var filters = new Dictionary<string, IDictionary<string, bool>>
        {
            ["container"] = neighbours.ToDictionary(each => each.Id, _ => true),
            ["event"] = new Dictionary<string, bool> { ["die"] = true, ["start"] = true, ["health_status"] = true },
        };
        _listening = neighbours.Count == 0 ? Task.CompletedTask : engine.Client.System.MonitorEventsAsync(
            new ContainerEventsParameters { Filters = filters }, new InlineProgress<Message>(Add), _end.Token);
    }

    /// <inheritdoc cref="IUserNodes.NeighbourEvents"/>
    public IReadOnlyList<NeighbourEvent>? EventsUntil(long nowNanos) => _listening.IsCompleted ? null :
    [
        .. _events.Select(each => each.Event with
        {
            AtNs = nowNanos - (long)_time.GetElapsedTime(each.Timestamp).TotalNanoseconds,
        }),
    ];

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _listening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private void Add(Message message)
    {
        NeighbourChange? change = message.Action switch
        {
            "die" => NeighbourChange.Exited,
            "start" => NeighbourChange.Started,
            "health_status: unhealthy" => NeighbourChange.Unhealthy,
            "health_status: healthy" => NeighbourChange.Healthy,
            _ => null,
        };
        var neighbour = _neighbours.FirstOrDefault(each => each.Id == message.Actor?.ID);
        if (change is null || neighbour is null || _events.Count >= MaxEvents)
        {
            return;
        }

        string? text = null;
        message.Actor!.Attributes?.TryGetValue("exitCode", out text);
        int? code = int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

        // The engine's clock may be that of a virtual machine, so the time of arrival is used.
        _events.Enqueue((_time.GetTimestamp(), new(neighbour.Name, neighbour.ShortName, change.Value, 0, code)));
    }
}
