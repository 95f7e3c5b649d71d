using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Operations;

namespace Testbed.Harness.Planning;

/// <summary>
/// Lists the faults and workloads that a store supports, using the same rules that validate a run. Each entry has the
/// reason why it is unsupported, or null if it is supported.
/// </summary>
internal static class Abilities
{
    /// <summary>
    /// Lists the faults. A fault that causes an outage counts as supported, since the user can allow outages.
    /// </summary>
    public static IEnumerable<(FaultKind Kind, string? WhyNot)> Faults(RunRequest run) =>
        FaultKinds.All.Select(
            kind => (kind, FaultSupport.WhyNot(kind, run.Store, run.Place) ?? WhyNot(() => PlanOf(kind, run))));

    /// <summary>Compiles a plan with a single fault of the given kind and default arguments.</summary>
    public static FaultPlan PlanOf(FaultKind kind, RunRequest run) =>
        run.With(run.Spec.With(Flags.AllowOutage, true).WithFaults([$"{kind}:any@0s"])).CompileFaults();

    /// <param name="failed">The operation types that failed when tested against the store.</param>
    public static IEnumerable<(string Name, string? WhyNot)> Workloads(
        RunRequest run, params IReadOnlyList<OperationType> failed) =>
        WorkloadChoice.Names.Select(name => (name, WhyNot(() =>
        {
            var with = run.With(run.Spec.With(Flags.Workload, name));
            var workload = with.Data.Workload;
            RunRules.CheckLoad(with, workload);
            var needed = failed.Where(type => workload.Weights[(int)type] > 0).Select(OperationNames.Of).ToList();
            UsageException.ThrowIf(needed.Count > 0, string.Join(" and ", needed) + " failed");
        })));

    public static string? WhyNot(Action check)
    {
        try
        {
            check();
            return null;
        }
        catch (Exception e) when (e is UsageException or FaultPlanException)
        {
            return e.Message;
        }
    }
}
