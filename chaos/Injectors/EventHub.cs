using System.Collections.Immutable;
using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>Tells the faults that wait for an event of all that happens in a cluster. From any thread.</summary>
public sealed class EventHub
{
    private ImmutableList<Func<ClusterEvent, Task>> _listeners = [];

    /// <summary>The task ends once no fault needs the node to be held at this event any more.</summary>
    public Task Raise(ClusterEvent seen) => Task.WhenAll(_listeners.Select(listener => listener(seen)));

    internal void Add(Func<ClusterEvent, Task> listener) =>
        ImmutableInterlocked.Update(ref _listeners, all => all.Add(listener));

    internal void Remove(Func<ClusterEvent, Task> listener) =>
        ImmutableInterlocked.Update(ref _listeners, all => all.Remove(listener));
}
