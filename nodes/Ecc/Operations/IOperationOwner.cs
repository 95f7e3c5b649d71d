using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>The component that started an operation and is notified when it completes.</summary>
internal interface IOperationOwner
{
    /// <summary>
    /// Called when the operation completes. The slot is already free, but its key, target version and value checksum
    /// remain valid during this call.
    /// </summary>
    void Completed(OperationSlot slot, in ClientResult result);
}
