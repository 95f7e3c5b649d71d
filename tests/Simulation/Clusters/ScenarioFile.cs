using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Faults;
using Testbed.Simulator;

namespace Testbed.Tests.Simulation.Clusters;

/// <summary>
/// The files in <c>Scenarios</c>: comments, the cluster as one line of JSON, then a line for each fault with
/// its number, kind, node, start and length in microseconds, and detail.
/// </summary>
internal static class ScenarioFile
{
    private const string Suffix = ".scenario";

    private static readonly JsonSerializerOptions Json = new()
    {
        Converters = { new JsonStringEnumConverter() },
        IgnoreReadOnlyProperties = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public static IEnumerable<string> Names => typeof(ScenarioFile).Assembly.GetManifestResourceNames()
        .Where(name => name.EndsWith(Suffix, StringComparison.Ordinal))
        .Select(name => name[..^Suffix.Length]).Order(StringComparer.Ordinal);

    /// <summary>The scenario as it was, then with other delays and operations, without end.</summary>
    public static IEnumerable<SimulationOptions> Variants(string name)
    {
        var scenario = Read(name);

        // The two lowest bits of a seed choose limits of the cores.
        for (var seed = scenario.Shape.Seed; ; seed += 4)
        {
            yield return new SimulationOptions
            {
                Strategy = scenario.Shape.Strategy, Seed = seed, Scenario = scenario,
            };
        }
    }

    public static void Write(string name, SimScenario scenario) => File.WriteAllText(
        SourceTree.PathOf("Scenarios", name + Suffix), string.Concat(Lines(scenario).Select(l => l + "\n")));

    public static IEnumerable<string> Lines(SimScenario scenario) =>
    [
        $"# {scenario.Shape}",
        JsonSerializer.Serialize(scenario.Shape, Json),
        .. scenario.Faults.Select(f => string.Create(CultureInfo.InvariantCulture,
            $"{f.Number} {f.Kind} {f.Target} {f.AtMicros} {f.ForMicros} {f.Detail}")),
    ];

    public static SimScenario Parse(IEnumerable<string> text)
    {
        var lines = text.Where(line => line[0] != '#').ToList();
        return new SimScenario(
            JsonSerializer.Deserialize<ClusterShape>(lines[0], Json)!,
            [.. lines.Skip(1).Select(line => Fault(line.Split(' ')))]);
    }

    private static SimScenario Read(string name)
    {
        using var reader = new StreamReader(
            typeof(ScenarioFile).Assembly.GetManifestResourceStream(name + Suffix)!);
        return Parse(reader.ReadToEnd().Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    private static SimFault Fault(string[] words) => new()
    {
        Number = int.Parse(words[0], CultureInfo.InvariantCulture),
        Kind = (SimFaultKind)typeof(SimFaultKinds).GetProperty(words[1])!.GetValue(null)!,
        Target = words[2] == "leader"
            ? FaultTarget.Leader
            : FaultTarget.Node(int.Parse(words[2][1..], CultureInfo.InvariantCulture)),
        AtMicros = long.Parse(words[3], CultureInfo.InvariantCulture),
        ForMicros = long.Parse(words[4], CultureInfo.InvariantCulture),
        Detail = ulong.Parse(words[5], CultureInfo.InvariantCulture),
    };
}
