namespace Testbed.Results;

/// <summary>Counts the load that one operation put on the store, over all its attempts.</summary>
/// <param name="Requests">The requests that were sent, including the resends.</param>
/// <param name="Resends">The requests that the client repeated by itself, as after a redirect or a failover.</param>
/// <param name="Unsent">The attempts that ended without sending any request.</param>
public readonly record struct SendCounts(ushort Requests, ushort Resends, byte Unsent)
{
    /// <summary>Adds a request that the client has completed.</summary>
    /// <param name="sends">How often the client sent it.</param>
    /// <param name="beginsAttempt">False for a later request, such as the write of a read-modify-write.</param>
    public SendCounts Add(int sends, bool beginsAttempt)
    {
        if (sends == 0)
        {
            return beginsAttempt ? this with { Unsent = (byte)(Unsent + 1) } : this;
        }

        var requests = Math.Min(Requests + sends, ushort.MaxValue);
        var resends = Math.Min(Resends + sends - 1, ushort.MaxValue);
        return new SendCounts((ushort)requests, (ushort)resends, Unsent);
    }
}
