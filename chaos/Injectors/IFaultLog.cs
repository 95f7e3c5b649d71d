using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>
/// Receives the state changes of faults from a <see cref="FaultExecutor"/>. Calls are serialized, but may come from any
/// thread.
/// </summary>
public interface IFaultLog
{
    /// <summary>Reports the latest state of a fault. Called again with the same id after each change.</summary>
    void Updated(FaultRecord record);

    /// <summary>
    /// Reports that the injection of a fault begins at <paramref name="nanos"/>. The fault may be in effect long before
    /// its next update confirms it. This call delays the injection, so it must be quick.
    /// </summary>
    void Injecting(int faultId, long nanos)
    {
    }
}
