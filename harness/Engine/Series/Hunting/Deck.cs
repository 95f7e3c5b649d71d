using Testbed.Faults;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Deals each of its cards once before any comes again. A hunt has too few runs for independent draws, which would
/// leave some choices out.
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
