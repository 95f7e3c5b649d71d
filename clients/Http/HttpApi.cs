namespace Testbed.Clients.Http;

/// <summary>
/// The requests of an HTTP store. An endpoint is null if the store does not support it. See docs/guides/http.md.
/// </summary>
public sealed record HttpApi
{
    public required HttpEndpoint Read { get; init; }

    public required HttpEndpoint Write { get; init; }

    public HttpEndpoint? Delete { get; init; }

    public HttpEndpoint? CompareAndSet { get; init; }

    /// <summary>A compare-and-set that needs the key to be absent.</summary>
    public HttpEndpoint? Create { get; init; }

    /// <summary>A read that a node answers from its own state, and never forwards.</summary>
    public HttpEndpoint? LocalRead { get; init; }

    /// <summary>The responses that prove that a request did not and will not take effect.</summary>
    public required IReadOnlyList<AnswerPattern> NoEffect { get; init; }

    public required ByteEncoding KeyEncoding { get; init; }

    public required ByteEncoding ValueEncoding { get; init; }
}

/// <summary>Defines one kind of request and how to interpret its responses.</summary>
public sealed record HttpEndpoint
{
    public required HttpMethod Method { get; init; }

    /// <summary>The path and query string of the URL.</summary>
    public required HttpTemplate Target { get; init; }

    public required IReadOnlyDictionary<string, HttpTemplate> Headers { get; init; }

    public HttpTemplate? Body { get; init; }

    /// <summary>The JSON path of the value in the response. If null, the whole body is the value.</summary>
    public string? ValuePath { get; init; }

    public required IReadOnlyList<AnswerPattern> Ok { get; init; }

    public required IReadOnlyList<AnswerPattern> Absent { get; init; }

    /// <summary>The responses that mean that the condition of a compare-and-set failed.</summary>
    public required IReadOnlyList<AnswerPattern> Conflict { get; init; }
}
