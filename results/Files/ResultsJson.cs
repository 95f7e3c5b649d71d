using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Testbed.Results;

/// <summary>
/// The source-generated serializer for a run's JSON files: indented, snake_case, with LF line endings.
/// </summary>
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
    /// The context for writing, which leaves characters such as &lt; unescaped. This is safe because the JSON goes to
    /// files and standard output, never into HTML.
    /// </summary>
    public static ResultsJson Readable => Writing.Context;

    public static void Write<T>(string path, T value, JsonTypeInfo<T> type)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(value, type);
        PartialFile.WriteText(path, [.. bytes, (byte)'\n']);
    }

    /// <summary>
    /// Reads a file, or returns null if it does not exist. Throws <see cref="ResultsException"/> if it is malformed or
    /// has a different schema.
    /// </summary>
    public static T? Read<T>(string path, JsonTypeInfo<T> type, string schema)
        where T : class
    {
        if (!File.Exists(path))
        {
            return null;
        }

        var text = SavedText.Read(path, maxMebibytes: 64);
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

    /// <summary>A separate class ensures that <c>Default</c> is initialized before this context.</summary>
    private static class Writing
    {
        public static readonly ResultsJson Context = new(new JsonSerializerOptions(Default.Options)
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        });
    }
}
