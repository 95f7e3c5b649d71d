namespace Testbed.Workloads;

/// <summary>An endless stream of workload operations. Not thread-safe.</summary>
public interface IOperationStream
{
    WorkloadOperation Draw();
}
