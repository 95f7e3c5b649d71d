using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// The backtracking search behind <c>WingGong</c>. It repeatedly linearizes an operation that began before the earliest
/// remaining completion, and backtracks when no such operation fits the current state. Visited configurations are
/// cached so that none is explored twice.
/// </summary>
internal sealed class OrderSearch
{
    private const int StepsBetweenPolls = 1024;

    /// <summary>The number of events that may be scanned per step of the search budget.</summary>
    private const int LooksPerStep = 64;

    private readonly List<HistoryOperation> _operations;
    private readonly CancellationToken _cancel;
    private readonly OpenEvents _events;
    private readonly SearchStates _states;
    private readonly SeenPositions _seen = new();
    private readonly Stack<Step> _done = new();
    private readonly List<int> _open = [];

    /// <summary>
    /// For each operation, the state it observed (<c>_shows</c>) and the state it produces (<c>_leaves</c>).
    /// </summary>
    private readonly int[] _shows;
    private readonly int[] _leaves;

    /// <summary>
    /// The successful operations that observed a state, sorted by end time. <c>_answerOf</c> is the inverse mapping.
    /// </summary>
    private readonly int[] _answers;
    private readonly int[] _answerOf;
    private readonly bool[] _taken;

    /// <summary>
    /// For each operation, <c>_does</c> holds an ID shared by all operations with the same effect, and <c>_ends</c>
    /// holds the latest time at which the operation can take effect.
    /// </summary>
    private readonly int[] _does;
    private readonly long[] _ends;
    private int _nextAnswer;
    private int _state;
    private int _highest = -1;
    private int _openOk;
    private long _looks;

    private readonly record struct Step(int Operation, int State, int Highest, bool IsChoice);

    public OrderSearch(
        List<HistoryOperation> operations, ulong initial, HistoryTexts? texts, CancellationToken cancel)
    {
        _operations = operations;
        _cancel = cancel;
        _events = new OpenEvents(operations);
        _states = SearchStates.Of(operations, texts);
        _state = _states.Of(initial);
        _taken = new bool[operations.Count];
        _shows = [.. operations.Select(o => o.Kind == HistoryKind.Read ? _states.Of(o.Value)
            : o.Kind == HistoryKind.Cas ? _states.Of(o.Expected) : SearchStates.Unseen)];
        _leaves = [.. operations.Select(o => o.Kind is HistoryKind.Write or HistoryKind.Cas
            ? _states.Of(o.Value) : o.Kind == HistoryKind.Delete ? _states.Of(0) : SearchStates.Unseen)];
        var works = new Dictionary<(HistoryKind, ulong, ulong), int>();
        _does = new int[operations.Count];
        for (var i = 0; i < _does.Length; i++)
        {
            var work = (operations[i].Kind, operations[i].Value, operations[i].Expected);
            _does[i] = works.TryGetValue(work, out var known) ? known : works[work] = works.Count;
        }

        _ends = [.. operations.Select(o => o.Outcome == Outcome.Ok ? o.CompleteNanos : long.MaxValue)];
        _answers = [.. Enumerable.Range(0, operations.Count)
            .Where(i => _shows[i] != SearchStates.Unseen && operations[i].Outcome == Outcome.Ok)
            .OrderBy(i => operations[i].CompleteNanos)];
        _answerOf = new int[operations.Count];
        for (var i = 0; i < _answers.Length; i++)
        {
            _answerOf[_answers[i]] = i;
        }

        _openOk = operations.Count(operation => operation.Outcome == Outcome.Ok);
    }

    public WingGong.Finding Run(long maxSteps, long maxBytes)
    {
        var deepest = -1;
        IReadOnlyList<HistoryOperation> stuck = [];
        TakeFittingReads();
        var at = _events.First;
        for (long step = 0; _openOk > 0; step++)
        {
            if (step >= maxSteps || _looks >= maxSteps * LooksPerStep || _seen.Bytes > maxBytes)
            {
                return new WingGong.Finding(Verdict.Unknown, []);
            }

            if (step % StepsBetweenPolls == 0)
            {
                _cancel.ThrowIfCancellationRequested();
            }

            if (_events.Begins(at))
            {
                at = TryTake(_events.Operation(at)) ? _events.First : _events.Next(at);
                continue;
            }

            // We reached the completion of an operation that is not linearized, or ran out of events. Backtrack.
            if (_done.Count > deepest)
            {
                deepest = _done.Count;
                stuck = Stuck(at);
            }

            if (!GiveBackChoice(out at))
            {
                return new WingGong.Finding(Verdict.Invalid, stuck);
            }
        }

        return new WingGong.Finding(Verdict.Valid, []);
    }

    private bool TryTake(int operation)
    {
        var kind = _operations[operation].Kind;
        if (kind == HistoryKind.Read || (kind == HistoryKind.Cas && _shows[operation] != _state))
        {
            return false;
        }

        var after = kind == HistoryKind.Append
            ? _states.Append(_state, _operations[operation].Value)
            : _leaves[operation];
        if (_operations[operation].Outcome == Outcome.Unknown
            && (after == _state || after == SearchStates.Unseen))
        {
            return false;
        }

        if (HasBetterTwin(operation)
            || (kind is HistoryKind.Write or HistoryKind.Delete && LastWasForNothing()))
        {
            return false;
        }

        Take(operation, after, isChoice: true);
        if (IsHopeless() || !_seen.Add(_highest, _state, Open()))
        {
            GiveBack();
            return false;
        }

        TakeFittingReads();
        return true;
    }

    /// <summary>
    /// Returns true if the last linearized operation has an unknown outcome and nothing has observed it. Overwriting
    /// its value now would be equivalent to skipping it.
    /// </summary>
    private bool LastWasForNothing() => _done.TryPeek(out var last)
        && _operations[last.Operation].Outcome == Outcome.Unknown;

    /// <summary>
    /// Returns true if another available operation has the same effect and an earlier deadline, or the same deadline
    /// and a lower index. Swapping the two keeps any order valid, so only the other one needs to be tried.
    /// </summary>
    private bool HasBetterTwin(int operation)
    {
        var (end, work) = (_ends[operation], _does[operation]);
        for (var at = _events.First; _events.Begins(at); at = _events.Next(at))
        {
            _looks++;
            var other = _events.Operation(at);
            if (_does[other] == work && (_ends[other] < end || (_ends[other] == end && other < operation)))
            {
                return true;
            }
        }

        return false;
    }

    private void TakeFittingReads()
    {
        for (var at = _events.First; _events.Begins(at); at = _events.Next(at))
        {
            var operation = _events.Operation(at);
            if (_operations[operation].Kind == HistoryKind.Read && _shows[operation] == _state)
            {
                Take(operation, _state, isChoice: false);
            }
        }
    }

    private void Take(int operation, int after, bool isChoice)
    {
        _done.Push(new Step(operation, _state, _highest, isChoice));
        _state = after;
        _highest = Math.Max(_highest, operation);
        _openOk -= _operations[operation].Outcome == Outcome.Ok ? 1 : 0;
        _taken[operation] = true;
        while (_nextAnswer < _answers.Length && _taken[_answers[_nextAnswer]])
        {
            _nextAnswer++;
        }

        _events.Take(operation);
    }

    private Step GiveBack()
    {
        var step = _done.Pop();
        _events.GiveBack(step.Operation);
        _taken[step.Operation] = false;
        _openOk += _operations[step.Operation].Outcome == Outcome.Ok ? 1 : 0;
        _highest = step.Highest;
        _state = step.State;
        var answer = _answerOf[step.Operation];
        if (answer < _answers.Length && _answers[answer] == step.Operation)
        {
            _nextAnswer = Math.Min(_nextAnswer, answer);
        }

        return step;
    }

    private bool GiveBackChoice(out int next)
    {
        while (_done.Count > 0)
        {
            var step = GiveBack();
            if (step.IsChoice)
            {
                next = _events.Next(_events.Beginning(step.Operation));
                return true;
            }
        }

        next = 0;
        return false;
    }

    /// <summary>
    /// Returns true if this search branch cannot succeed: the next read or compare-and-set to complete observed a value
    /// that neither the current state nor any remaining write can produce in time.
    /// </summary>
    private bool IsHopeless()
    {
        if (_nextAnswer == _answers.Length)
        {
            return false;
        }

        var answer = _answers[_nextAnswer];
        var shown = _shows[answer];
        if (_states.LeadsTo(_state, shown))
        {
            return false;
        }

        var end = _operations[answer].CompleteNanos;
        for (var at = _events.First; at != 0; at = _events.Next(at))
        {
            _looks++;
            var operation = _events.Operation(at);
            if (_events.Begins(at) && _operations[operation].InvokeNanos > end)
            {
                return true;
            }

            if (_events.Begins(at) && operation != answer && _states.LeadsTo(_leaves[operation], shown))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the remaining operations that began before the latest linearized operation.</summary>
    private ReadOnlySpan<int> Open()
    {
        _open.Clear();
        for (var at = _events.First; at != 0; at = _events.Next(at))
        {
            var operation = _events.Operation(at);
            if (_events.Begins(at) && operation > _highest)
            {
                break;
            }

            if (_events.Begins(at))
            {
                _open.Add(operation);
            }
        }

        return CollectionsMarshal.AsSpan(_open);
    }

    /// <summary>
    /// Returns the operations to report when the search fails: the one that could not be linearized, followed by the
    /// first few remaining operations.
    /// </summary>
    private List<HistoryOperation> Stuck(int end)
    {
        int[] first = end == 0 ? [] : [_events.Operation(end)];
        var open = new List<int>(first);
        for (var at = _events.First; at != 0 && open.Count < 6; at = _events.Next(at))
        {
            if (_events.Begins(at) && !first.Contains(_events.Operation(at)))
            {
                open.Add(_events.Operation(at));
            }
        }

        return [.. open.Select(operation => _operations[operation])];
    }
}
