using Testbed.Faults;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Draws items at random without replacement, and refills when empty. A hunt has so few runs that independent draws
/// would miss some choices.
/// </summary>
internal sealed class Deck<T>(IReadOnlyList<T> cards, FaultRandom random)
{
    private readonly List<T> _left = [];

    public T Deal()
    {
        if (_left.Count == 0)
        {
            _left.AddRange(cards);
        }

        var place = random.Below(_left.Count);
        var card = _left[place];
        _left.RemoveAt(place);
        return card;
    }
}
