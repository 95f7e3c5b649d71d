using System.Runtime.Loader;
using Testbed.Client;
using Testbed.Harness;
using Testbed.Harness.Stores;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Gates;

public sealed class BuildClientTests : IDisposable
{
    private readonly ScratchDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Theory]
    [InlineData("raft")]
    [InlineData("ecc")]
    public async Task A_node_program_brings_the_client_that_lies_beside_it_with_its_codec(string store)
    {
        var program = Build();
        var directory = BuildClient.DirectoryOf(program);
        foreach (var name in (string[])["Client", "Transport", "Wire", "Raft", "Ecc", "Erasure"])
        {
            var file = $"Testbed.{name}.dll";
            File.Copy(Path.Combine(AppContext.BaseDirectory, file), Path.Combine(directory, file));
        }

        await using var own = Connect(store, program);
        await using var usual = Connect(store, _temporary.In("other", "testbed-node"));

        var loaded = AssemblyLoadContext.GetLoadContext(own.GetType().Assembly)!.Assemblies;
        var core = Path.Combine(directory, store == "ecc" ? "Testbed.Erasure.dll" : "Testbed.Raft.dll");
        Assert.Contains(loaded, assembly => assembly.Location == core);
        Assert.Same(typeof(KvClients).Assembly, usual.GetType().Assembly);
    }

    [Fact]
    public void A_client_that_does_not_fit_is_refused_and_never_replaced_by_that_of_the_harness()
    {
        var program = Build();
        File.WriteAllText(Path.Combine(BuildClient.DirectoryOf(program), "Testbed.Client.dll"), "no assembly");

        var refusal = Assert.Throws<UsageException>(() => Connect("ecc", program));

        Assert.Contains("does not fit this harness", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', refusal.Message);
    }

    /// <summary>The client dials in the background, and no server can listen on port 0.</summary>
    private static IKvClient Connect(string store, string program) => KnownSystems.Of(store).WithProgram(program).Client
        .Connect(
            new KvClientOptions { Strategy = store, Nodes = [.. Enumerable.Repeat("127.0.0.1:0", 5)], Seed = 1 },
            SystemSettings.None);

    private string Build()
    {
        var program = _temporary.In("build", "testbed-node");
        Directory.CreateDirectory(BuildClient.DirectoryOf(program));
        return program;
    }
}
