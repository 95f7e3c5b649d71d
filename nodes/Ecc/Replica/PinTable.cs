using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>
/// Keys whose versions are kept a while for a reader that hot writers overtook. Bounded: when full, a pin is
/// not given, which costs the reader another round at most.
/// </summary>
internal sealed class PinTable
{
    internal const long PinMicros = 1_000_000;

    // Most versions kept for a pin. A reader needs those up to the newest that its votes showed; each one
    // makes every write of the key cost more.
    private const int MaxVersions = 64;
    private const int Capacity = 256;
    private readonly Pin[] _pins = new Pin[Capacity];

    private int _count;

    internal void Add(ulong hash, EccVersion from, long nowMicros)
    {
        Expire(nowMicros);
        for (var i = 0; i < _count; i++)
        {
            if (_pins[i].Hash == hash)
            {
                (_pins[i].ExpiresMicros, _pins[i].Left) = (nowMicros + PinMicros, MaxVersions);
                return;
            }
        }

        if (_count < Capacity)
        {
            _pins[_count++] = new Pin(hash, from, nowMicros + PinMicros, MaxVersions);
        }
    }

    /// <summary>
    /// Until when a version that is about to be dropped must be kept, which uses up its pin; 0 when it may
    /// go.
    /// </summary>
    internal long KeepUntil(ulong hash, EccVersion version, long nowMicros)
    {
        for (var i = 0; i < _count; i++)
        {
            ref var pin = ref _pins[i];
            if (pin.Hash == hash && version >= pin.From && pin.ExpiresMicros > nowMicros && pin.Left > 0)
            {
                pin.Left--;
                return pin.ExpiresMicros;
            }
        }

        return 0;
    }

    internal void Expire(long nowMicros)
    {
        for (var i = _count - 1; i >= 0; i--)
        {
            if (_pins[i].ExpiresMicros <= nowMicros)
            {
                _pins[i] = _pins[--_count];
            }
        }
    }

    private record struct Pin(ulong Hash, EccVersion From, long ExpiresMicros, int Left);
}
