using Testbed.Harness.Docker.Images;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>The programs of nodes and links, as the image of the harness holds them.</summary>
public sealed class HarnessFilesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-image-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_program_that_NET_compiles_comes_with_its_libraries_and_without_its_host()
    {
        string[] names = ["testbed-node", "testbed-node.dll", "testbed-node.runtimeconfig.json", "Grpc.dll"];
        foreach (var name in names)
        {
            File.WriteAllText(Path.Combine(_directory, name), name);
        }

        string[] expected =
            ["app/node/Grpc.dll", "app/node/testbed-node.dll", "app/node/testbed-node.runtimeconfig.json"];
        Assert.All(["testbed-node", "testbed-node.dll"], given => Assert.Equal(
            expected, Paths(HarnessFiles.Program(Path.Combine(_directory, given), "app/node", "testbed-node"))));
    }

    [Fact]
    public void A_program_built_with_Native_AOT_comes_alone_under_the_name_that_is_looked_for()
    {
        var program = Path.Combine(_directory, "node-of-last-week");
        File.WriteAllText(program, "");
        File.WriteAllText(Path.Combine(_directory, "notes.txt"), "");

        var file = Assert.Single(HarnessFiles.Program(program, "app/node", "testbed-node"));

        Assert.Equal(new ImageFile("app/node/testbed-node", program, Executable: true), file);
    }

    private static IEnumerable<string> Paths(IEnumerable<ImageFile> files) =>
        files.Select(file => file.Path).Order(StringComparer.Ordinal);
}
