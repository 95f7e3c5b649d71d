using Testbed.Harness.Load.Workloads;
using Testbed.Workloads;

namespace Testbed.Harness.Options.Parts;

/// <summary>The options that say which operations a run makes on which records, and what becomes of those.</summary>
/// <param name="directory">The base directory of a workload's file.</param>
internal sealed class DataSettings(RunSpec spec, string directory)
{
    private (WorkloadSpec Spec, IReadOnlyList<string> Warnings)? _resolved;

    public string WorkloadName => spec.Get(Flags.Workload);

    /// <summary>
    /// The workload, which is read at the first use. Throws <see cref="UsageException"/> with one line per error.
    /// </summary>
    public WorkloadSpec Workload => Resolved.Spec;

    public IReadOnlyList<string> Warnings => Resolved.Warnings;

    /// <summary>True if the workload is the user's property file rather than a bundled one.</summary>
    public bool IsFile => WorkloadFile.Shipped(WorkloadName) is null
        && (KnownWorkloads.Find(WorkloadName) is null || File.Exists(WorkloadName));

    /// <summary>True if the operation count comes from the user rather than from a bundled workload.</summary>
    public bool SaysOperationCount =>
        Properties.ContainsKey("operationcount") || WorkloadFile.Shipped(WorkloadName) is null;

    public IReadOnlyDictionary<string, string> Properties => spec.Get(Flags.Properties);

    /// <summary>
    /// The record count. If this or <see cref="ValueBytes"/> is null, <see cref="WorkloadChoice"/> picks the value.
    /// </summary>
    public long? Records => spec.Find(Flags.Records);

    public bool AreRecordsChosen => spec.IsExplicit(Flags.Records);

    public int? ValueBytes => (int?)spec.Find(Flags.ValueSize);

    public bool IsValueSizeChosen => spec.IsExplicit(Flags.ValueSize);

    /// <summary>The name of the data set that the run uses, or null if it loads its own records.</summary>
    public string? DataSet => spec.Get(Flags.DataSet);

    public bool CleansUp => spec.Get(Flags.CleanUp);

    public bool AllowsEvictions => spec.Get(Flags.AllowEvictions);

    public DataSettings WithRecords(long records) =>
        new(spec.Without(Flags.Records).With(Flags.Records, records), directory);

    public DataSettings WithoutValueSize() => new(spec.Without(Flags.ValueSize), directory);

    public DataSettings WithProperties(IReadOnlyDictionary<string, string> properties) =>
        new(spec.Without(Flags.Properties).With(Flags.Properties, properties), directory);

    private (WorkloadSpec Spec, IReadOnlyList<string> Warnings) Resolved =>
        _resolved ??= WorkloadChoice.Resolve(spec, directory);
}
