using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Testbed.Results;

/// <summary>JSON of the run directory: indented, snake_case, LF, written by generated code.</summary>
[JsonSourceGenerationOptions(
    WriteIndented = true, NewLine = "\n", PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.Never, AllowTrailingCommas = true,
    ReadCommentHandling = JsonCommentHandling.Skip,
    NumberHandling = JsonNumberHandling.AllowReadingFromString,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Manifest))]
[JsonSerializable(typeof(Summary))]
[JsonSerializable(typeof(VerdictFile))]
internal sealed partial class ResultsJson : JsonSerializerContext
{
    /// <summary>
    /// For writing: signs such as &lt; stay readable. These texts go into files and to standard output, never
    /// into a page.
    /// </summary>
    public static ResultsJson Readable => Writing.Context;

    public static void Write<T>(string path, T value, JsonTypeInfo<T> type)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(value, type);
        PartialFile.WriteText(path, [.. bytes, (byte)'\n']);
    }

    /// <summary>
    /// Reads a file; null when it does not exist, <see cref="ResultsException"/> when it is something else.
    /// </summary>
    public static T? Read<T>(string path, JsonTypeInfo<T> type, string schema)
        where T : class
    {
        if (!File.Exists(path))
        {
            return null;
        }

        var text = SavedText.Read(path);
        try
        {
            var found = JsonText.Schema(text);
            return found == schema
                ? JsonSerializer.Deserialize(text, type)
                : throw new ResultsException($"{path} has schema '{found}', but this version reads '{schema}'.");
        }
        catch (JsonException e)
        {
            throw new ResultsException($"{path} is malformed: {JsonText.Explain(e)}", e);
        }
    }

    /// <summary>A class of its own, since <c>Default</c> has to be there before.</summary>
    private static class Writing
    {
        public static readonly ResultsJson Context = new(new JsonSerializerOptions(Default.Options)
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        });
    }
}
