using System.Collections.Immutable;
using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>Broadcasts a cluster's events to the faults that are waiting for one. Thread-safe.</summary>
public sealed class EventHub
{
    private ImmutableList<Func<ClusterEvent, Task>> _listeners = [];

    /// <summary>Publishes an event. The task completes when all triggered faults allow the node to resume.</summary>
    public Task Raise(ClusterEvent seen) => Task.WhenAll(_listeners.Select(listener => listener(seen)));

    internal void Add(Func<ClusterEvent, Task> listener) =>
        ImmutableInterlocked.Update(ref _listeners, all => all.Add(listener));

    internal void Remove(Func<ClusterEvent, Task> listener) =>
        ImmutableInterlocked.Update(ref _listeners, all => all.Remove(listener));
}
