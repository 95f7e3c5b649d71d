using System.Text.Json.Serialization;
using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Workloads;

namespace Testbed.Harness.Generators;

/// <summary>What a generator is told before it begins.</summary>
internal sealed record GeneratorJob
{
    /// <summary>The build that wrote this; another one might draw other operations.</summary>
    public string Build { get; init; } = ThisBuild;

    public string Key { get; init; } = "";

    /// <summary>The system under test: its name, or the file that describes it.</summary>
    public required string SystemName { get; init; }

    /// <summary>What that file says for this run, whatever it says by now; null: it is read.</summary>
    public string? Description { get; init; }

    /// <summary>What was said for the options that systems have of their own, by their keys.</summary>
    public required IReadOnlyDictionary<string, string> Settings { get; init; }

    /// <summary>How it reaches the cluster, as whom.</summary>
    public required KvClientOptions Client { get; init; }

    public required IReadOnlyDictionary<string, IReadOnlyList<string>> Further { get; init; }
    public required WorkloadSpec Workload { get; init; }

    /// <summary>The load, and which part of it.</summary>
    public required LoadOptions Load { get; init; }

    /// <summary>Tells builds apart.</summary>
    public static string ThisBuild { get; } =
        typeof(GeneratorJob).Assembly.ManifestModule.ModuleVersionId.ToString("N");

    /// <summary>Throws <see cref="UsageException"/> where another harness started the generator.</summary>
    /// <param name="key">The key that it was started with; null: it works for anybody.</param>
    public void RequireKey(string? key)
    {
        if (key is not null && key != Key)
        {
            throw new UsageException("it was started by another harness");
        }
    }

    /// <summary>The part of this job that one of several generators gets.</summary>
    /// <param name="generator">Its number, from 0.</param>
    public GeneratorJob PartOf(int generator, int generators) => this with
    {
        // Two clients with one identity would break what versions promise.
        Client = Client with { Seed = unchecked(Client.Seed + (ulong)generator + 1) },
        Load = Load with
        {
            Part = generator,
            Parts = generators,
            Writer = GeneratorTrail.WriterOf(generator),
            Clients = Share(Load.Clients, generator, generators),
            OperationCount = Load is { OperationCount: { } count, RatePerSecond: null }
                ? Share(count, generator, generators) : Load.OperationCount,
        },
    };

    private static int Share(int whole, int part, int parts) => (int)Share((long)whole, part, parts);

    private static long Share(long whole, int part, int parts) =>
        (whole / parts) + (part < whole % parts ? 1 : 0);
}

/// <summary>When a generator begins, by its own clock.</summary>
/// <param name="OriginNanos">What its clock showed at time 0 of the run.</param>
/// <param name="StartNanos">When the first operation may come; this and the rest in the run's time.</param>
/// <param name="CountFromNanos">Operations before do not count against the number wanted.</param>
internal sealed record RunOrder(
    long OriginNanos, long StartNanos, long DurationNanos, long CountFromNanos);

/// <summary>How a generator has ended.</summary>
/// <param name="Report">What it did; null where it could not.</param>
/// <param name="Counters">Those of its client.</param>
/// <param name="Problem">Why it, or its client, was of no use; null: it was.</param>
/// <param name="CpuSeconds">Its own in the measured time.</param>
internal sealed record GeneratorEnd(
    LoadReport? Report, IReadOnlyDictionary<string, long> Counters, string? Problem, double CpuSeconds);

[JsonSerializable(typeof(GeneratorJob))]
[JsonSerializable(typeof(RunOrder))]
[JsonSerializable(typeof(GeneratorEnd))]
internal sealed partial class GeneratorJson : JsonSerializerContext;
