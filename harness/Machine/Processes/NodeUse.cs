namespace Testbed.Harness.Machine.Processes;

/// <summary>A node's resource usage so far. Values that the platform does not report are null.</summary>
/// <param name="CpuSeconds">CPU time, user and system.</param>
/// <param name="RssBytes">Resident memory of the process.</param>
/// <param name="WorkingSetBytes">Non-reclaimable memory: the anonymous resident pages of a process, or a container's
/// usage minus its inactive file cache.</param>
/// <param name="CacheBytes">File cache charged to the container; null for processes.</param>
/// <param name="InterfaceRxBytes">Bytes the container's interface received, headers included.</param>
/// <param name="InterfaceTxBytes">Bytes the container's interface sent, headers included.</param>
/// <param name="DiskWriteBytes">Bytes written to block devices.</param>
internal readonly record struct NodeUse(
    double? CpuSeconds = null,
    long? RssBytes = null,
    long? WorkingSetBytes = null,
    long? CacheBytes = null,
    long? InterfaceRxBytes = null,
    long? InterfaceTxBytes = null,
    long? DiskReadBytes = null,
    long? DiskWriteBytes = null);
