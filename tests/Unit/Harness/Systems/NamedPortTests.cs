using System.Text.Json;
using Testbed.Client;
using Testbed.Harness;
using Testbed.Harness.Stores;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Systems;

public sealed class NamedPortTests : IDisposable
{
    private const string Expected = """{"sentinel":["127.0.0.1:2"]}""";

    private readonly ScratchDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_client_class_gets_the_named_ports()
    {
        string? given = null;
        await ReadThroughAsync(StoreSpec.FromFile(Describe(), (_, ports) =>
        {
            given = JsonSerializer.Serialize(ports);
            throw new OperationFailedException("the ports are all that matters");
        }));
        Assert.Equal(Expected, given);
    }

    [Fact]
    public async Task A_client_program_gets_them_with_init()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the program is a shell script");
        await ReadThroughAsync(StoreSpec.FromFile(Describe()));
        var init = await File.ReadAllTextAsync(Path.Combine(_files.FullPath, "init"), TestContext.Current.CancellationToken);
        Assert.Equal(Expected, JsonElement.Parse(init).GetProperty("body").GetProperty("ports").GetRawText());
    }

    private static async Task ReadThroughAsync(StoreSpec store)
    {
        var further = new Dictionary<string, IReadOnlyList<string>>
        {
            ["sentinel"] = ["127.0.0.1:2"], [NodePlace.ReachName] = ["127.0.0.1:3"],
        };
        await using var client = store.Description.Client.Connect(
            new KvClientOptions { Strategy = "mine", Nodes = ["127.0.0.1:1"], Seed = 1 }, SystemSettings.None, further);
        await client.GetAsync("k"u8.ToArray(), TimeSpan.FromSeconds(20));
    }

    private string Describe()
    {
        var path = Path.Combine(_files.FullPath, "mine.json");
        File.WriteAllText(path, """
            {
              "promises": "nothing",
              "start": { "program": "mine", "arguments": ["{port}", "{sentinel_port}"] },
              "client": { "kind": "exec", "program": "sh", "arguments": ["-c", "head -n 1 >'{here}/init'"] }
            }
            """);
        return path;
    }
}
