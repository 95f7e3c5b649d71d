using System.Globalization;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Harness.Load.Generators;

/// <summary>Runs generators as local processes.</summary>
/// <param name="certificates">The directory of the cluster's certificate, or null without TLS.</param>
internal sealed class GeneratorProcesses(int count, string logDirectory, string? certificates) : IGeneratorPlaces
{
    private readonly IReadOnlyList<int> _ports = Ports.Choose(count);
    private readonly List<NodeProcess> _processes = [];

    public Task<GeneratorPlace> StartAsync(int generator, string key, CancellationToken cancel)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"generator {generator}");
        var address = Ports.Loopback(_ports[generator]);
        var log = Path.Combine(Path.GetFullPath(logDirectory), name.Replace(' ', '-') + ".log");
        string[] words =
        [
            .. NodeProgram.In(AppContext.BaseDirectory, "harness"), "generator", "--listen", address,
            .. certificates is null ? Array.Empty<string>() : ["--certificates", certificates],
        ];
        var info = NodeProgram.StartInfo(words, log, tied: true);
        info.Environment[IGeneratorPlaces.KeyVariable] = key;
        var process = new NodeProcess(name, info, log);
        lock (_processes)
        {
            _processes.Add(process);
        }

        return Task.FromResult(new GeneratorPlace(address) { Ended = () => process.LastWords });
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_processes.Select(process => process.DisposeAsync().AsTask()));
}
