namespace Testbed.Ecc;

/// <summary>
/// A hybrid logical clock that never repeats a timestamp, so a client's tags are unique (invariant E1). Wall time only
/// improves the initial guess. Safety does not depend on it.
/// </summary>
internal sealed class TagClock
{
    private ulong _issued;
    private ulong _seen;
    private ulong _wall;

    /// <summary>The client ID, which forms a tag together with a timestamp.</summary>
    internal uint ClientId { get; set; }

    /// <summary>Updates the wall time. A backward jump is harmless.</summary>
    internal void Advance(long wallMicros) => _wall = wallMicros > 0 ? (ulong)wallMicros : 0;

    /// <summary>Records a timestamp seen in a reply.</summary>
    internal void See(ulong hlc) => _seen = Math.Max(_seen, hlc);

    /// <summary>Returns a timestamp greater than any seen or issued so far.</summary>
    internal ulong Next()
    {
        _issued = Math.Max(_wall, Math.Max(_seen, _issued) + 1);
        return _issued;
    }

    /// <summary>
    /// Returns a timestamp without regard to the timestamps seen in replies. Used only when a test injects the
    /// <c>BlindClockTags</c> bug.
    /// </summary>
    internal ulong NextBlind() => _issued = Math.Max(_wall, _issued + 1);
}
