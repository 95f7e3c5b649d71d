using Testbed.Evaluation;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Workloads;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Planning.DataSets;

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

    /// <summary>Returns the reason why a workload needs keys of its own, or null if it can share records.</summary>
    public static string? WhyNot(WorkloadSpec workload)
    {
        if (workload.HasTransactions)
        {
            return "uses lists instead of records";
        }

        if (workload.Weights[(int)OperationType.CompareAndSet] > 0)
        {
            return "must know the stored values to compare and set them";
        }

        return workload.Weights[(int)OperationType.Delete] > 0 ? "would delete records that other runs need" : null;
    }

    /// <summary>Says that a run does not use the records of its data set. Returns null for any other run.</summary>
    public static string? OwnKeysNote(DataSettings data, WorkloadSpec workload)
    {
        if (data.DataSet is null || WhyNot(workload) is not { } why)
        {
            return null;
        }

        return $"workload {workload.Name} {why}, so it runs beside data set '{data.DataSet}' on keys of its own";
    }

    /// <summary>Checks the rule that needs no connection to the store.</summary>
    public static void Check(DataSettings data, StoreSetup store) => ThrowIf(
        data.DataSet is not null && !store.MayHoldOthersKeys,
        "--data-set needs a store that is already running; give its URL with --nodes, or use --cluster attach",
        Flags.DataSet);

    /// <summary>Throws <see cref="UsageException"/> unless the data set exists and is completely loaded.</summary>
    public static DataSet RequireLoaded(string name, DataSet? set)
    {
        if (set is null or { IsRemoved: true })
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
    public static WorkloadSpec Fit(DataSettings data, DataSet set)
    {
        var workload = Inherit(data, set).Workload;
        var has = $"data set '{data.DataSet}' has";
        var sizes = RecordSizes.Of(workload);
        ThrowIf(sizes != set.Sizes,
            $"{has} records of {set.Sizes}, but the workload has {sizes}; use the same size, or load another data set",
            Flags.DataSet, Flags.ValueSize);
        ThrowIf(workload.RecordCount > set.Records, OtherCount(data, set, workload), Flags.DataSet, Flags.Records);
        foreach (var (name, value) in workload.Properties.Where(property => KeyProperties.Contains(property.Key)))
        {
            var loaded = set.Properties.GetValueOrDefault(name);
            ThrowIf(value != loaded,
                $"{has} {name}={loaded}, but the workload has {value}; use -p {name}={loaded}, or load another data set",
                Flags.DataSet);
        }

        return workload with { KeyPrefix = set.Prefix };
    }

    public static string OtherCount(DataSettings data, DataSet set, WorkloadSpec workload) =>
        $"data set '{data.DataSet}' has {Units.Count(set.Records, "record")}, but the workload has "
        + $"{Units.Count(workload.RecordCount)}; use the same number, or load another data set";

    private static DataSettings Inherit(DataSettings data, DataSet set)
    {
        if (data.IsFile)
        {
            return data;
        }

        if (!data.AreRecordsChosen && !data.Properties.ContainsKey("recordcount"))
        {
            data = data.WithRecords(set.Records);
        }

        var hasSize = data.IsValueSizeChosen || SizeProperties.Any(data.Properties.ContainsKey);
        if (!hasSize)
        {
            data = data.WithoutValueSize();
        }

        var inherited = set.Properties.Where(property => !hasSize || KeyProperties.Contains(property.Key));
        var properties = data.Properties.Concat(inherited).DistinctBy(property => property.Key).ToDictionary();
        return data.WithProperties(properties);
    }
}
