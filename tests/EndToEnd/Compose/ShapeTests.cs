using Testbed.Tests.EndToEnd.Docker;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Compose;

/// <summary>Runs the cheapest shapes of <c>tests/shapes</c>, where an ordinary application checks the answer.</summary>
[DockerLane]
public sealed class ShapeTests
{
    [Theory]
    [InlineData("etcd", "etcd")]
    [InlineData("wiki", "postgres", "redis", "app")]
    public async Task The_first_command_gives_the_right_answer(string shape, params string[] images)
    {
        Installed.Program("docker-compose");
        foreach (var image in images)
        {
            await StandInImage.OfAsync(image);
        }

        using var output = new ResultsDirectory();
        var harness = Path.Combine(HarnessProcess.DirectoryPath, "harness.dll");
        var variables = new Dictionary<string, string>(HarnessProcess.FastStart) { ["TESTBED_MAX_LAG"] = "10s" };

        var table = await Tool.MustAsync(
            Repository.Of("tests", "shapes", "run"),
            [shape, "--failovers", "1", "--untimed", "--harness", harness, "--output", output.Root], variables);

        Assert.Contains("1 right with the first command", table, StringComparison.Ordinal);
    }
}
