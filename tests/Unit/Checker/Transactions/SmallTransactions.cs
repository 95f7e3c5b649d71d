using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Checker;

/// <summary>Small random histories, and the isolation levels as executions, with no graph.</summary>
internal sealed class SmallTransactions
{
    private const int Keys = 3;

    private readonly List<(Transaction Head, List<TransactionStep> Steps)> _all = [];

    /// <summary>What a sloppy store answers: each read sees some earlier state, and a few are bent.</summary>
    public SmallTransactions(Random random, bool hasFinalRead)
    {
        List<long[][]> states = [[.. Enumerable.Repeat(Array.Empty<long>(), Keys)]];
        var (count, value, keepsSnapshots) = (random.Next(2, 6), 0L, random.Next(3) > 0);
        for (var number = 0; number < count; number++)
        {
            var outcome = random.Next(8) switch { 0 => Outcome.Failed, 1 => Outcome.Unknown, _ => Outcome.Ok };
            long[][] state = [.. states[^1]];
            var snapshot = states[random.Next(states.Count)];
            List<TransactionStep> steps = [];
            for (var left = random.Next(1, 5); left > 0; left--)
            {
                var key = random.Next(Keys);
                if (random.Next(5) < 2)
                {
                    state[key] = [.. state[key], ++value];
                    steps.Add(new TransactionStep(false, key, [value]));
                    continue;
                }

                var seen = state[key] != states[^1][key] ? state
                    : keepsSnapshots ? snapshot : states[random.Next(states.Count)];
                steps.Add(new TransactionStep(true, key, seen[key]));
            }

            if (outcome == Outcome.Ok || random.Next(outcome == Outcome.Unknown ? 2 : 10) == 0)
            {
                states.Add(state);
            }

            var begin = (number * 2) + random.Next(5);
            _all.Add((new Transaction(number, begin, begin + random.Next(8), outcome), steps));
        }

        var final = states[^1];
        Bend(random, final);
        if (hasFinalRead)
        {
            _all.Add((new Transaction(count, 100, 101, Outcome.Ok),
                [.. final.Select((list, key) => new TransactionStep(true, key, list))]));
        }
    }

    public TransactionHistory History()
    {
        var history = new TransactionHistory();
        foreach (var (head, steps) in _all)
        {
            history.Add(head);
            foreach (var step in steps)
            {
                if (step.IsRead)
                {
                    history.Read(step.Key, [.. step.Values]);
                }
                else
                {
                    history.Append(step.Key, step.Values[0]);
                }
            }
        }

        return history;
    }

    /// <summary>Tries every order of commits, with every choice of the unknown transactions.</summary>
    public bool Keeps(Isolation level) =>
        CanGoOn(level, [], [[.. Enumerable.Repeat(Array.Empty<long>(), Keys)]]);

    public override string ToString() => string.Join('\n', _all.Select(t => $"{t.Head} " + string.Join(
        ", ", t.Steps.Select(s => $"{(s.IsRead ? "r" : "append")} {s.Key} [{string.Join(' ', s.Values)}]"))));

    private void Bend(Random random, long[][] final)
    {
        var steps = _all[random.Next(_all.Count)].Steps;
        var place = random.Next(steps.Count);
        if (random.Next(3) == 0 && steps[place] is { IsRead: true } read)
        {
            var list = final[read.Key];
            steps[place] = read with
            {
                Values = random.Next(6) switch
                {
                    0 => [.. list.Reverse()],
                    1 => [.. list.Skip(1)],
                    2 => [.. list, random.Next(1, 9)],
                    _ => list[..random.Next(list.Length + 1)],
                },
            };
        }
        else if (random.Next(8) == 0)
        {
            var key = random.Next(Keys);
            final[key] = [.. final[key].Reverse()];
        }
    }

    private bool CanGoOn(Isolation level, List<int> committed, List<long[][]> states)
    {
        var left = Enumerable.Range(0, _all.Count)
            .Where(t => _all[t].Head.Outcome != Outcome.Failed && !committed.Contains(t)).ToList();
        var due = left.Where(t => _all[t].Head.Outcome == Outcome.Ok).ToList();
        return due.Count == 0 || left.Any(next =>
            (level != Isolation.StrictSerializable
                || due.All(t => _all[t].Head.CompleteNanos >= _all[next].Head.InvokeNanos))
            && Commit(level, next, states) is { } state
            && CanGoOn(level, [.. committed, next], [.. states, state]));
    }

    private long[][]? Commit(Isolation level, int transaction, List<long[][]> states)
    {
        var (head, steps) = _all[transaction];
        var now = states[^1];
        IEnumerable<List<long[][]>> choices = level switch
        {
            Isolation.ReadCommitted => [states],

            // The first committer wins: nobody has written its keys since its snapshot.
            Isolation.SnapshotIsolation => states
                .Where(snapshot => steps.All(step => step.IsRead || snapshot[step.Key] == now[step.Key]))
                .Select(snapshot => (List<long[][]>)[snapshot]),
            _ => [[now]],
        };
        return choices.Select(Execute).FirstOrDefault(state => state is not null);

        long[][]? Execute(List<long[][]> visible)
        {
            long[][] state = [.. now];
            foreach (var step in steps)
            {
                if (!step.IsRead)
                {
                    state[step.Key] = [.. state[step.Key], step.Values[0]];
                }
                else if (head.Outcome == Outcome.Ok
                    && !(state[step.Key] != now[step.Key] ? [state] : visible)
                        .Any(seen => seen[step.Key].SequenceEqual(step.Values)))
                {
                    return null;
                }
            }

            return state;
        }
    }
}
