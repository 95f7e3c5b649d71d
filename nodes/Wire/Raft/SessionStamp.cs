namespace Testbed.Wire;

/// <summary>
/// Identifies a write so that retries are applied only once (Ongaro's thesis, 6.3). It holds the session, the write's
/// sequence number, and the lowest sequence number for which the client still awaits a reply. Nodes may discard the
/// results of earlier writes.
/// </summary>
/// <param name="Session">The session id assigned by the cluster, or 0 if there is no session.</param>
/// <param name="Sequence">The write's sequence number, starting at 1.</param>
/// <param name="FirstUnanswered">The lowest sequence number that awaits a reply. It is between 1 and
/// <paramref name="Sequence"/>, and trails it by less than <see cref="Limits.SessionWindow"/>.</param>
public readonly record struct SessionStamp(ulong Session, ulong Sequence, ulong FirstUnanswered)
{
    public const int Bytes = 18;

    /// <summary>The bit in the kind byte that indicates the presence of a stamp.</summary>
    internal const byte Flag = 0x80;

    /// <summary>True for a write without a session, which is not deduplicated.</summary>
    public bool IsNone => Session == 0;

    internal void Write(ref WireWriter writer)
    {
        writer.U64(Session);
        writer.U64(Sequence);
        writer.U16((ushort)(Sequence - FirstUnanswered));
    }

    internal static SessionStamp Of(ulong session, ulong sequence, ushort behind) =>
        new(session, sequence, sequence - behind);

    internal bool IsSane => Session != 0 && FirstUnanswered >= 1 && FirstUnanswered <= Sequence
        && Sequence <= RaftEntryCodec.Largest && Sequence - FirstUnanswered < Limits.SessionWindow;
}
