using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// The invocations and successful completions of the operations that the search has not linearized yet, in time order.
/// They form a circular doubly linked list with element 0 as the sentinel. At equal times, invocations sort before
/// completions, so the operations count as concurrent.
/// </summary>
internal sealed class OpenEvents
{
    private readonly Event[] _events;
    private readonly int[] _begins;

    private struct Event
    {
        public int Operation;
        public int Match;
        public int Previous;
        public int Next;
        public bool Begins;
    }

    /// <summary>Builds the event list. The operations must be sorted by invocation time.</summary>
    public OpenEvents(List<HistoryOperation> operations)
    {
        var order = new List<(long Time, bool Ends, int Operation)>();
        for (var i = 0; i < operations.Count; i++)
        {
            order.Add((operations[i].InvokeNanos, false, i));
            if (operations[i].Outcome == Outcome.Ok)
            {
                order.Add((operations[i].CompleteNanos, true, i));
            }
        }

        order.Sort();
        _events = new Event[order.Count + 1];
        _begins = new int[operations.Count];
        for (var i = 1; i < _events.Length; i++)
        {
            var (_, ends, operation) = order[i - 1];
            _events[i] = new Event { Operation = operation, Begins = !ends };
            if (ends)
            {
                _events[_begins[operation]].Match = i;
            }
            else
            {
                _begins[operation] = i;
            }
        }

        for (var i = 0; i < _events.Length; i++)
        {
            _events[i].Next = (i + 1) % _events.Length;
            _events[i].Previous = (i + _events.Length - 1) % _events.Length;
        }
    }

    /// <summary>The first remaining event, or 0 if there is none.</summary>
    public int First => _events[0].Next;

    /// <summary>Returns the next event, or 0 at the end of the list.</summary>
    public int Next(int at) => _events[at].Next;

    public bool Begins(int at) => at != 0 && _events[at].Begins;

    public int Operation(int at) => _events[at].Operation;

    public int Beginning(int operation) => _begins[operation];

    public void Take(int operation)
    {
        var at = _begins[operation];
        Unlink(_events[at].Match);
        Unlink(at);
    }

    /// <summary>Reinserts the events of the most recently removed operation.</summary>
    public void GiveBack(int operation)
    {
        var at = _begins[operation];
        Relink(at);
        Relink(_events[at].Match);
    }

    private void Unlink(int at)
    {
        if (at != 0)
        {
            _events[_events[at].Previous].Next = _events[at].Next;
            _events[_events[at].Next].Previous = _events[at].Previous;
        }
    }

    private void Relink(int at)
    {
        if (at != 0)
        {
            _events[_events[at].Previous].Next = at;
            _events[_events[at].Next].Previous = at;
        }
    }
}
