using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Testbed.Evaluation;
using Testbed.Reports;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Run directories whose files somebody saved again, edited or not.</summary>
public sealed class EditedFilesTests : IDisposable
{
    private readonly ScratchDirectory _temporary = new();
    private readonly RunDirectory _directory;

    public EditedFilesTests()
    {
        RunData run = new FakeRun { Seconds = 3, Rate = 50, Kills = 1 }.Build();
        _directory = RunDirectory.Create(_temporary.FullPath, DateTimeOffset.UnixEpoch, "ecc", "b", "kill1");
        _directory.Write(run.Manifest);
        _directory.Write(run.Summary);
        CsvRows.Write(_directory.WindowsPath, run.Windows);
        CsvRows.Write(_directory.FaultsPath, run.Faults);
    }

    public void Dispose() => _temporary.Dispose();

    public static TheoryData<string> Encodings => ["utf-8", "utf-16", "utf-16BE", "utf-32"];

    [Theory]
    [MemberData(nameof(Encodings))]
    public void A_file_saved_in_another_encoding_or_with_other_line_ends_gives_the_same_report(string name)
    {
        string before = Render();
        foreach (string path in new[] { _directory.SummaryPath, _directory.ManifestPath })
        {
            string text = File.ReadAllText(path).Replace("\n", "\r\n", StringComparison.Ordinal);
            File.WriteAllText(path, text, Encoding.GetEncoding(name));
            Assert.True(File.ReadAllBytes(path)[0] is 0xEF or 0xFF or 0xFE or 0, "there is a mark");
        }

        Assert.Equal(before, Render());
    }

    [Fact]
    public void Wide_text_without_a_mark_trailing_commas_and_comments_are_read_too()
    {
        string before = Render();
        string text = File.ReadAllText(_directory.SummaryPath).Replace(
            "\"complete\": true,", "\"complete\": true, // as I remember", StringComparison.Ordinal);
        text = text[..text.LastIndexOf('}')].TrimEnd() + ",\n}\n";
        File.WriteAllBytes(_directory.SummaryPath, Encoding.Unicode.GetBytes(text));
        Assert.Equal(before, Render());
    }

    [Fact]
    public void Letters_survive_a_program_that_saves_no_Unicode()
    {
        _directory.Write(_directory.ReadManifest() with { Labels = ["Köln"] });
        File.WriteAllText(_directory.ManifestPath, File.ReadAllText(_directory.ManifestPath), Encoding.Latin1);
        Assert.Equal(["Köln"], _directory.ReadManifest().Labels);
    }

    [Theory]
    [InlineData("\"run_id\"", "\"id\"", "line ", "is missing run_id")]
    [InlineData("\"complete\": true", "\"complete\": 7", "complete has a value of the wrong type")]
    [InlineData("\"complete\": true,", "\"complete\": true", "line 5: ")]
    [InlineData("\"notes\": [", "\"notes\": [null,", "notes[0] is null")]
    public void What_is_wrong_is_said_in_one_line_with_the_file(string old, string changed, params string[] said)
    {
        string text = File.ReadAllText(_directory.SummaryPath);
        Assert.Contains(old, text, StringComparison.Ordinal);
        File.WriteAllText(_directory.SummaryPath, text.Replace(old, changed, StringComparison.Ordinal));
        string message = Assert.Throws<ResultsException>(() => Render()).Message;
        Assert.StartsWith($"{_directory.SummaryPath} is malformed: ", message, StringComparison.Ordinal);
        Assert.All(said, words => Assert.Contains(words, message, StringComparison.Ordinal));
        Assert.DoesNotContain('\n', message);
    }

    /// <summary>Each member in turn is taken out or gets a value of another kind or an absurd one.</summary>
    [Slow]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Any_member_that_was_edited_gives_a_report_or_one_line(bool isSummary)
    {
        string path = isSummary ? _directory.SummaryPath : _directory.ManifestPath;
        string original = File.ReadAllText(path);
        string[] values = ["null", "\"text\"", "-1", "9000000000000000000", "[]", "{}"];
        List<string> places = [];
        Walk(JsonNode.Parse(original)!, "$", places);
        Assert.InRange(places.Count, 20, 300);
        int refused = 0;
        foreach ((int i, string place) in places.Index())
        {
            foreach (string? value in new[] { null, values[i % 6], values[(i + 1) % 6] })
            {
                File.WriteAllText(path, With(original, place, value));
                try
                {
                    Assert.NotEmpty(Render());
                }
                catch (ResultsException e)
                {
                    refused++;
                    Assert.StartsWith(path, e.Message, StringComparison.Ordinal);
                    Assert.DoesNotContain('\n', e.Message);
                }
                catch (Exception e) when (e is not Xunit.Sdk.XunitException)
                {
                    Assert.Fail($"{place} = {value ?? "nothing"}: {e}");
                }
            }
        }

        Assert.InRange(refused, places.Count / 2, places.Count * 3);
    }

    [Fact]
    public void A_report_that_cannot_be_written_is_one_line_with_the_directory()
    {
        File.WriteAllText(_directory.In("report"), "a file where the directory should be");
        string message = Assert.Throws<ResultsException>(() => RunReport.Write(_directory.FullPath)).Message;
        Assert.StartsWith($"Cannot write {_directory.In("report")}: ", message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    private string Render()
    {
        RunData run = RunData.Load(_directory.FullPath);
        RunAnalysis findings = new(run);
        return SummaryForms.Render(run) + HtmlWriter.Write(RunDocument.Of(findings.Run));
    }

    /// <summary>Paths of all members; of a list those of its first item.</summary>
    private static void Walk(JsonNode node, string path, List<string> into)
    {
        if (node is JsonObject members)
        {
            foreach ((string name, JsonNode? value) in members)
            {
                into.Add($"{path}/{name}");
                Walk(value ?? "", $"{path}/{name}", into);
            }
        }
        else if (node is JsonArray { Count: > 0 } items)
        {
            Walk(items[0]!, $"{path}/0", into);
        }
    }

    private static string With(string text, string place, string? value)
    {
        JsonNode root = JsonNode.Parse(text)!;
        string[] steps = place.Split('/')[1..];
        JsonNode parent = steps[..^1].Aggregate(root, (node, step) =>
            node is JsonArray items ? items[int.Parse(step, null)]! : node[step]!);
        if (value is null)
        {
            parent.AsObject().Remove(steps[^1]);
        }
        else
        {
            parent[steps[^1]] = JsonNode.Parse(value);
        }

        return root.ToJsonString(new JsonSerializerOptions { WriteIndented = true });
    }
}
