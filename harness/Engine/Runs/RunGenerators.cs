using Testbed.Client;
using Testbed.Harness.Clusters;
using Testbed.Harness.Generators;
using Testbed.Harness.Load;
using Testbed.Harness.Systems;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>The generators of a run, where its load does not come from the harness itself.</summary>
internal static class RunGenerators
{
    /// <summary>Those that were asked for, not started yet; null: none.</summary>
    public static GeneratorGroup? Of(
        RunOptions options, ICluster cluster, RunFolder folder, string? certificates, RunClock clock,
        RunRecorder recorder, HistoryWriter history) =>
        options.Generators == 0 ? null : new GeneratorGroup(
            options.Generators,
            cluster.Generators ?? new GeneratorProcesses(options.Generators, folder.LogFolder, certificates),
            () => clock.NowNanos, recorder.CreateWorker(), history);

    /// <summary>What all of them are told.</summary>
    public static GeneratorJob JobOf(
        RunOptions options, WorkloadSpec workload, ICluster cluster, KvClientOptions client,
        LoadOptions load)
    {
        var histogram = workload.Length.Distribution != LengthDistribution.Histogram ? null
            : workload.Properties.First(property => property.Key == "fieldlengthhistogram").Value;
        return new GeneratorJob
        {
            SystemName = options.System.SourceFile is { } file ? Path.GetFullPath(file) : options.Strategy,
            Description = options.System is { SourceFile: not null, HasSecrets: false } described
                ? described.SourceText : null,
            Settings = KnownSystems.Options.Where(option => options.Settings.Said(option) is not null)
                .ToDictionary(option => option.Key, option => options.Settings.Said(option)!),
            Client = client,
            Connections = options.Connections,
            Further = cluster.FurtherAddresses,
            Workload = workload.Name,
            Properties = GeneratorJob.PropertiesOf(workload),
            Histogram = histogram is null ? null
                : WorkloadChoice.ReadText(histogram, Environment.CurrentDirectory),
            KeyPrefix = workload.KeyPrefix,
            Load = load,
        };
    }
}
