using System.Text.Json.Serialization;
using Testbed.Client;
using Testbed.Workloads;

namespace Testbed.Harness.Load.Generators;

/// <summary>The configuration sent to a generator before it starts.</summary>
internal sealed record GeneratorJob
{
    /// <summary>The build that created this job. A different build might generate different operations.</summary>
    public string Build { get; init; } = ThisBuild;

    public string Key { get; init; } = "";

    /// <summary>The name of the system under test, or the path of its store description file.</summary>
    public required string SystemName { get; init; }

    /// <summary>
    /// The contents of the store description when the run started. If null, the generator reads the file itself.
    /// </summary>
    public string? Description { get; init; }

    /// <summary>The node program whose build also gives the client, or null if the client is the usual one.</summary>
    public string? ProgramWithClient { get; init; }

    /// <summary>The values of the store-specific options, by key.</summary>
    public required IReadOnlyDictionary<string, string> Settings { get; init; }

    /// <summary>The client's connection settings and identity.</summary>
    public required KvClientOptions Client { get; init; }

    /// <summary>The settings of an external store's client that override its description.</summary>
    public IReadOnlyDictionary<string, string> ClientSettings { get; init; } = new Dictionary<string, string>();

    public required IReadOnlyDictionary<string, IReadOnlyList<string>> Further { get; init; }
    public required WorkloadSpec Workload { get; init; }

    /// <summary>The load options, including this generator's share.</summary>
    public required LoadOptions Load { get; init; }

    /// <summary>A unique identifier of this build.</summary>
    public static string ThisBuild { get; } =
        typeof(GeneratorJob).Assembly.ManifestModule.ModuleVersionId.ToString("N");

    /// <summary>Throws <see cref="UsageException"/> if a different harness started the generator.</summary>
    /// <param name="key">The key that the generator was started with, or null to accept any harness.</param>
    public void RequireKey(string? key)
    {
        if (key is not null && key != Key)
        {
            throw new UsageException("the generator was started by another harness");
        }
    }

    /// <summary>Returns one generator's share of this job.</summary>
    /// <param name="generator">The zero-based index of the generator.</param>
    public GeneratorJob PartOf(int generator, int generators) => this with
    {
        // Give each generator's client a distinct seed. The seed determines the client id, which keeps write versions
        // unique.
        Client = Client with { Seed = unchecked(Client.Seed + (ulong)generator + 1) },
        Load = Load with
        {
            Part = generator,
            Parts = generators,
            Writer = GeneratorTrail.WriterOf(generator),
            Clients = Share(Load.Clients, generator, generators),
            OperationCount = Load is { OperationCount: { } count, Shape.IsPaced: false }
                ? Share(count, generator, generators) : Load.OperationCount,
        },
    };

    private static int Share(int whole, int part, int parts) => (int)Share((long)whole, part, parts);

    private static long Share(long whole, int part, int parts) =>
        (whole / parts) + (part < whole % parts ? 1 : 0);
}

/// <summary>Tells a generator when to start and how long to run.</summary>
/// <param name="OriginNanos">The generator's raw clock reading at time 0 of the run.</param>
/// <param name="StartNanos">The start of the load. This and the following times are on the run's clock.</param>
/// <param name="CountFromNanos">Operations before this time do not count toward the operation limit.</param>
internal sealed record RunOrder(
    long OriginNanos, long StartNanos, long DurationNanos, long CountFromNanos);

/// <summary>The final result of a generator.</summary>
/// <param name="Report">The load report, or null if the generator failed.</param>
/// <param name="Counters">The counters of the generator's client.</param>
/// <param name="Problem">The error if the generator or its client failed, otherwise null.</param>
/// <param name="CpuSeconds">The generator's CPU time during the measurement.</param>
internal sealed record GeneratorEnd(
    LoadReport? Report, IReadOnlyDictionary<string, long> Counters, string? Problem, double CpuSeconds);

[JsonSerializable(typeof(GeneratorJob))]
[JsonSerializable(typeof(RunOrder))]
[JsonSerializable(typeof(GeneratorEnd))]
internal sealed partial class GeneratorJson : JsonSerializerContext;
