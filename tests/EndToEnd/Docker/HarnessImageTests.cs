using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>The harness as a container: nodes and results in it, and nothing else installed.</summary>
public sealed class HarnessImageTests
{
    private const string Image = "testbed-harness:test";

    [Fact]
    public async Task A_run_in_the_image_of_the_harness_leaves_its_folder_to_whoever_started_it()
    {
        DockerEngine.Require();
        using var results = new ResultsFolder();
        if (Environment.UserName == "root")
        {
            await Tool.MustAsync("chown", ["12345:23456", results.Root]);
        }

        var (exitCode, output, error) = await HarnessProcess.RunAsync("image", "--tag", Image);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains(
            $"docker run --rm -v \"$PWD:/results\" {Image} run --kill 2", output, StringComparison.Ordinal);

        var said = await DockerEngine.LinesAsync(
            "run", "--rm", "-v", $"{results.Root}:/results", Image, "run", "--kill", "2", "--records", "300",
            "--rate", "150", "--duration", "4s", "--warmup", "200ms", "--max-lag", "10s");

        Assert.Contains(said, line => line.Contains("VALID", StringComparison.Ordinal));
        var run = Assert.Single(RunFolder.List(Path.Combine(results.Root, "results", "runs")));
        Assert.Equal(VerdictKind.Valid, run.ReadSummary()!.Verdict);
        Assert.True(File.Exists(Path.Combine(run.ReportFolder, "timeline.png")));
        Assert.Equal(await OwnerAsync(results.Root), await OwnerAsync(run.SummaryPath));
    }

    private static Task<string> OwnerAsync(string path) => Tool.MustAsync("stat", ["-c", "%u:%g", path]);
}
