namespace Testbed.Checker;

/// <summary>
/// The search states for a key with appends. A string matters only while it is a prefix of an observed string, so a
/// state is a range of the sorted observed strings plus a prefix length. Strings are compared exactly, not by hash, and
/// are never concatenated.
/// </summary>
internal sealed class TextStates : SearchStates
{
    private readonly HistoryTexts? _texts;
    private readonly string[] _shown;
    private readonly List<Beginning> _states = [];
    private readonly Dictionary<(int First, int Length), int> _known = [];
    private readonly Dictionary<(int State, ulong Value), int> _steps = [];

    /// <summary>A prefix shared by exactly the observed strings in the range [First, End).</summary>
    private readonly record struct Beginning(int First, int End, int Length);

    public TextStates(IEnumerable<ulong> shown, HistoryTexts? texts)
    {
        _texts = texts;
        _shown = [.. shown.Select(Text).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        // The empty string is a prefix of every string.
        _states.Add(new Beginning(0, _shown.Length, 0));
        _known.Add((0, 0), 0);
    }

    public override int Of(ulong value) => Append(0, value);

    public override int Append(int state, ulong value)
    {
        if (state == Unseen || value == 0)
        {
            return state;
        }

        if (!_steps.TryGetValue((state, value), out var after))
        {
            after = Step(_states[state], Text(value));
            _steps.Add((state, value), after);
        }

        return after;
    }

    public override bool LeadsTo(int state, int other)
    {
        if (state == Unseen || other == Unseen)
        {
            return false;
        }

        var (a, b) = (_states[state], _states[other]);
        return a.Length <= b.Length && a.First <= b.First && b.End <= a.End;
    }

    private int Step(Beginning before, string appended)
    {
        var first = Search(before, appended, after: false);
        var end = Search(before with { First = first }, appended, after: true);
        if (first == end)
        {
            return Unseen;
        }

        var length = before.Length + appended.Length;
        if (!_known.TryGetValue((first, length), out var state))
        {
            state = _states.Count;
            _states.Add(new Beginning(first, end, length));
            _known.Add((first, length), state);
        }

        return state;
    }

    /// <summary>
    /// Binary-searches the range for the strings in which the appended text follows the current prefix. Returns the
    /// index of the first match or, if <c>after</c> is true, the index after the last match.
    /// </summary>
    private int Search(Beginning range, string appended, bool after)
    {
        var (low, high) = (range.First, range.End);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var rest = _shown[middle].AsSpan(range.Length);
            var order = rest[..Math.Min(rest.Length, appended.Length)].SequenceCompareTo(appended);
            if (order < 0 || (after && order == 0))
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private string Text(ulong value) =>
        value == 0 ? "" : _texts?.TextOf(value) ?? ValueIdentity.Format(value);
}
