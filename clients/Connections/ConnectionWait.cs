namespace Testbed.Clients.Connections;

/// <summary>A wait for a connection, divided by who is responsible for it.</summary>
/// <param name="Own">The part during which the store was serving the other requests.</param>
/// <param name="Store">The part that a stall or a failure of the store caused.</param>
/// <param name="HasStoreFailed">False if the store answered every other request within the timeout.</param>
internal readonly record struct ConnectionWait(TimeSpan Own, TimeSpan Store = default, bool HasStoreFailed = false)
{
    /// <summary>Returns true if the client's pool is to blame for a part of the wait, or for its failure.</summary>
    public bool BlamesPool(bool hasTimedOut) => Own > TimeSpan.Zero || (hasTimedOut && !HasStoreFailed);
}
