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

/// <summary>The result of checking one guarantee, planned fault or replica in a run.</summary>
/// <param name="Name">The name of the guarantee, the ID of the fault, or the name of the node.</param>
/// <param name="Because">The reason why the check failed or could not be made. Empty if the check passed.</param>
public sealed record Judgement(JudgedSubject Subject, string Name, JudgedResult Result, string Because);

internal sealed class SubjectConverter()
    : JsonStringEnumConverter<JudgedSubject>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);

internal sealed class JudgedResultConverter()
    : JsonStringEnumConverter<JudgedResult>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
