using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Harness.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Manifests as both releases wrote them, but for the directory that they were made in.</summary>
public sealed class ReleasedManifestTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("2abd54a-run.json")]
    [InlineData("2abd54a-sweep.json")]
    [InlineData("b8afb92-files.json")]
    [InlineData("b8afb92-compare.json")]
    public async Task A_run_of_a_release_is_made_again_with_every_option_that_it_recorded(string name)
    {
        using var cli = new CliRun();
        var text = await File.ReadAllTextAsync(
            Path.Combine(ProjectReferenceTests.Root, "tests/Unit/Harness/Cli/Data", name), Cancel);
        var run = RunDirectory.Create(cli.DirectoryPath, DateTimeOffset.UnixEpoch, "any", "a", "healthy");
        var moved = Regex.Replace(text, "/home/me([^\"]*)",
            path => JsonEncodedText.Encode(Path.GetFullPath(cli.DirectoryPath + path.Groups[1].Value)).Value);
        await File.WriteAllTextAsync(run.ManifestPath, moved, Cancel);

        // The description and the file of thresholds are gone.
        await File.WriteAllTextAsync(run.In("system.json"),
            """{"promises": "linearizable", "client": {"kind": "exec", "program": "python3"}}""", Cancel);

        Assert.Equal((0, ""), (await cli.Run("rerun", run.FullPath), cli.Error));
        var (then, again) = (run.ReadManifest(), cli.Captured!);
        var now = RunManifest.Build(again.Plan(), "r", DateTimeOffset.UnixEpoch, "");
        string[] ofOneRun = ["seed_given", "key_prefix", "limits_file", "results", "data_elements", "label"];
        Assert.All(then.Options.Where(option => option.Value.Length > 0 && !ofOneRun.Contains(option.Key)),
            option => Assert.Equal(option, KeyValuePair.Create(option.Key, now.Options[option.Key])));
        Assert.Equal(then.Labels, now.Labels);
        Assert.Equal(then.WorkloadProperties.Where(property => property.Key != "operationcount"),
            now.WorkloadProperties.Where(property => property.Key != "operationcount"));
    }
}
