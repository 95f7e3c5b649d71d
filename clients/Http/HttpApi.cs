namespace Testbed.Clients.Http;

/// <summary>
/// Defines the HTTP request for each operation type of a store. An endpoint is null if the store does not support the
/// operation. See docs/reference/description.md.
/// </summary>
public sealed record HttpApi
{
    public required HttpEndpoint Read { get; init; }

    public required HttpEndpoint Write { get; init; }

    public HttpEndpoint? Delete { get; init; }

    public HttpEndpoint? CompareAndSet { get; init; }

    /// <summary>The request that writes a key only if it does not exist.</summary>
    public HttpEndpoint? Create { get; init; }

    /// <summary>The request that reads a node's local state, without being forwarded to another node.</summary>
    public HttpEndpoint? LocalRead { get; init; }

    /// <summary>The responses that prove that a request did not and will not take effect.</summary>
    public required IReadOnlyList<AnswerPattern> NoEffect { get; init; }

    public required ByteEncoding KeyEncoding { get; init; }

    public required ByteEncoding ValueEncoding { get; init; }
}

/// <summary>Defines the HTTP request for one operation type, and how to interpret the responses.</summary>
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
