using Testbed.Harness.Runs.Specs;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Workloads;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Runs.DataSets;

/// <summary>Decides whether a workload can run on a data set, and fills in the options that it implies.</summary>
internal static class DataSetRules
{
    private static readonly string[] KeyProperties = ["insertorder", "zeropadding"];

    private static readonly string[] SizeProperties =
    [
        "fieldcount", "fieldlength", "minfieldlength", "fieldlengthdistribution", "valuesize", "minvaluesize",
        "valuesizedistribution",
    ];

    public static bool IsOfLayout(string property) =>
        KeyProperties.Contains(property) || SizeProperties.Contains(property);

    /// <summary>Returns the reason why a workload needs records of its own, or null if it can share them.</summary>
    public static string? WhyNot(WorkloadSpec workload)
    {
        if (workload.HasTransactions)
        {
            return $"workload {workload.Name} uses lists instead of records; omit --data-set";
        }

        if (workload.Weights[(int)OperationType.CompareAndSet] > 0)
        {
            return $"workload {workload.Name} has compare-and-sets, which must know the stored values; omit --data-set";
        }

        return workload.Weights[(int)OperationType.Delete] == 0 ? null
            : $"workload {workload.Name} deletes records, which other runs would report as lost; "
                + "add -p deleteproportion=0, or omit --data-set";
    }

    /// <summary>Checks the rules that need no connection to the store.</summary>
    public static void Check(RunOptions run, WorkloadSpec workload)
    {
        if (run.DataSet is null)
        {
            return;
        }

        ThrowIf(!run.MayHoldOthersKeys,
            "--data-set needs a store that is already running; give its URL with --nodes, or use --cluster attach",
            Flags.DataSet);
        ThrowIf(WhyNot(workload) is not null, "--data-set: " + WhyNot(workload), Flags.DataSet, Flags.Workload);
    }

    /// <summary>Throws <see cref="UsageException"/> unless the data set exists and is completely loaded.</summary>
    public static DataSet RequireLoaded(string name, DataSet? set)
    {
        if (set is null)
        {
            throw new UsageException(
                $"the store has no data set '{name}'; create it with 'harness load --data-set {name}'", Flags.DataSet);
        }

        RequireNotRemoved(name, set);
        ThrowIf(set.Load.Records < set.Records,
            $"data set '{name}' has only {Units.Count(set.Load.Records)} of its {Units.Count(set.Records, "record")}; "
            + $"resume loading with 'harness load --data-set {name}'", Flags.DataSet);
        return set;
    }

    public static void RequireNotRemoved(string name, DataSet set) => ThrowIf(set.IsBeingRemoved,
        $"data set '{name}' is partly removed; finish that with 'harness load --data-set {name} --remove'", Flags.DataSet);

    /// <summary>
    /// Resolves the workload for a data set, which supplies the number, names and size of the records unless the user
    /// gave them, as a property file always does. Throws <see cref="UsageException"/> if the two do not match.
    /// </summary>
    public static WorkloadSpec Fit(RunOptions run, DataSet set)
    {
        var workload = WorkloadChoice.Resolve(Inherit(run, set), Environment.CurrentDirectory).Spec;
        var has = $"data set '{run.DataSet}' has";
        var sizes = RecordSizes.Of(workload);
        ThrowIf(sizes != set.Sizes,
            $"{has} records of {set.Sizes}, but the workload has {sizes}; use the same size, or load another data set",
            Flags.DataSet, Flags.ValueSize);
        ThrowIf(workload.RecordCount > set.Records, OtherCount(run, set, workload), Flags.DataSet, Flags.Records);
        foreach (var (name, value) in workload.Properties.Where(property => KeyProperties.Contains(property.Key)))
        {
            var loaded = set.Properties.GetValueOrDefault(name);
            ThrowIf(value != loaded,
                $"{has} {name}={loaded}, but the workload has {value}; use -p {name}={loaded}, or load another data set",
                Flags.DataSet);
        }

        return workload with { KeyPrefix = set.Prefix };
    }

    public static string OtherCount(RunOptions run, DataSet set, WorkloadSpec workload) =>
        $"data set '{run.DataSet}' has {Units.Count(set.Records, "record")}, but the workload has "
        + $"{Units.Count(workload.RecordCount)}; use the same number, or load another data set";

    private static RunOptions Inherit(RunOptions run, DataSet set)
    {
        if (WorkloadChoice.IsFile(run))
        {
            return run;
        }

        var spec = run.Spec;
        if (!spec.IsExplicit(Flags.Records) && !run.Properties.ContainsKey("recordcount"))
        {
            spec = spec.Without(Flags.Records).With(Flags.Records, set.Records);
        }

        var hasSize = spec.IsExplicit(Flags.ValueSize) || SizeProperties.Any(run.Properties.ContainsKey);
        if (!hasSize)
        {
            spec = spec.Without(Flags.ValueSize);
        }

        var inherited = set.Properties.Where(property => !hasSize || KeyProperties.Contains(property.Key));
        var properties = run.Properties.Concat(inherited).DistinctBy(property => property.Key).ToDictionary();
        return run.With(spec.Without(Flags.Properties).With(Flags.Properties, properties));
    }
}
