using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

[JsonConverter(typeof(SubjectConverter))]
public enum JudgedSubject
{
    Promise,
    Fault,
    Replica,
}

[JsonConverter(typeof(JudgedResultConverter))]
public enum JudgedResult
{
    NotJudged,
    Held,
    Broken,
}

/// <summary>The result for one promise, planned fault or replica of a run.</summary>
/// <param name="Name">The promise, the id of the fault, or the node.</param>
/// <param name="Because">The reason why the subject was broken or not judged. Empty if it held.</param>
public sealed record Judgement(JudgedSubject Subject, string Name, JudgedResult Result, string Because);

internal sealed class SubjectConverter()
    : JsonStringEnumConverter<JudgedSubject>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);

internal sealed class JudgedResultConverter()
    : JsonStringEnumConverter<JudgedResult>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
