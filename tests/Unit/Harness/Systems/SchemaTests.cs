using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Json.Schema;
using Testbed.Harness;
using Testbed.Harness.Stores.External;
using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Systems;

/// <summary>An editor with the schema accepts what the harness does, and marks what it refuses.</summary>
public sealed partial class SchemaTests
{
    private static readonly JsonSchema Schema = JsonSchema.FromText(DescriptionSchema.Text());

    [Fact]
    public async Task The_schema_in_the_repository_is_the_one_that_the_harness_shows()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("systems", "show", "schema"));
        Assert.True(
            cli.Out == await File.ReadAllTextAsync(InRepository("docs/reference/description.schema.json"), TestContext.Current.CancellationToken),
            "run: harness systems show schema > docs/reference/description.schema.json");
        Assert.True(MetaSchemas.Draft7.Evaluate(JsonNode.Parse(cli.Out)).IsValid);
    }

    [Fact]
    public void All_descriptions_that_are_shipped_and_those_in_the_manual_are_valid()
    {
        var files = ((string[])["harness/Stores/External", "docs", "examples"])
            .SelectMany(directory => Directory.EnumerateFiles(InRepository(directory), "*", SearchOption.AllDirectories))
            .Where(file => !SourceText.IsBuilt(file) && !file.EndsWith(".schema.json", StringComparison.Ordinal));

        // The files for the official images are only overlays, which are not valid by themselves.
        files = files.Where(file => Path.GetFileName(Path.GetDirectoryName(file)) != "Images");
        var descriptions = (
            from file in files
            from text in Path.GetExtension(file) switch
            {
                ".json" => [File.ReadAllText(file)],
                ".md" => Block().Matches(File.ReadAllText(file)).Select(block => block.Groups[1].Value),
                _ => [],
            }
            where Description().IsMatch(text)
            select (file, text)).ToList();

        Assert.True(descriptions.Count > ExternalSystems.Names.Count + 3);
        Assert.Empty(descriptions.Where(each => !IsValid(each.text)).Select(each => each.file));
    }

    [Theory]
    [InlineData("""{ "$schema": "description.schema.json", "like": "etcd", "//": "a remark" }""", true)]
    [InlineData("""{ "like": "redis", "leader": null, "start": { "once": { "command": "x y" }, "beside": { "a": ["b"] } } }""", true)]
    [InlineData("""{ "like": "etcd", "nodes": { "min": 3 }, "tolerates": [0, { "failures": "minority", "min_nodes": 3 }] }""", true)]
    [InlineData("""{ "like": "etcd", "start": { "roles": { "a": { "count": 1, "prepare": [["x", 1]] } } } }""", true)]
    [InlineData("""{ "like": "etcd", "start": { "progam": "x" } }""", false)]
    [InlineData("""{ "like": "etcd", "start": { "roles": { "a": { "count": 0 } } } }""", false)]
    [InlineData("""{ "like": "etcd", "levels": { "disk": [] } }""", false)]
    [InlineData("""{ "promises": "nothing", "client": "grpc" }""", false)]
    [InlineData("""{ "promises": "nothing" }""", false)]
    public void Schema_and_harness_agree(string text, bool isRight) => Assert.Equal(
        (isRight, isRight), (IsValid(text), Record.Exception(() => SystemFile.Read("mine", text)) is not UsageException));

    private static bool IsValid(string text) => Schema.Evaluate(JsonNode.Parse(
        text, documentOptions: new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip }))
        .IsValid;

    private static string InRepository(string path) => Path.Combine(ProjectReferenceTests.Root, path);

    [GeneratedRegex(@"^```jsonc?\n(\{.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("\"(like|client)\": *[\"{]")]
    private static partial Regex Description();
}
