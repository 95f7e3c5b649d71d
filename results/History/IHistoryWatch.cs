namespace Testbed.Results;

/// <summary>Observes the events of a history as they are written. Called on the writer's thread.</summary>
public interface IHistoryWatch
{
    /// <summary>Receives the next events, in the order in which they were added.</summary>
    void Take(ReadOnlySpan<HistoryEvent> events);
}
