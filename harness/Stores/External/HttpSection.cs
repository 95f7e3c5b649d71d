using Testbed.Clients.Http;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>The store description keys that apply only to HTTP clients.</summary>
internal abstract record HttpSection : JsonSection
{
    [Key("For HTTP clients: the request that reads {key}.")]
    public RequestSection? Read { get; init; }

    [Key("For HTTP clients: the request that sets {key} to {value}.")]
    public RequestSection? Write { get; init; }

    [Key("For HTTP clients: the request that removes {key}.")]
    public RequestSection? Delete { get; init; }

    [Key("For HTTP clients: the request that sets {key} to {value} if it holds {expected}.")]
    public RequestSection? Cas { get; init; }

    [Key("For HTTP clients: the request that sets {key} to {value} if it is absent.")]
    public RequestSection? Create { get; init; }

    [Key("For HTTP clients: a read request that a node serves from its local state. Required to check that replicas converge.")]
    public RequestSection? LocalRead { get; init; }

    [Key("For HTTP clients: headers to send with every request.")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    [Key("For HTTP clients: responses that prove a request had no effect and never will. The request is retried.")]
    public IReadOnlyList<AnswerSection> NoEffect { get; init; } = [];

    [Key("For HTTP clients: whether to send writes to the node that passes the 'leader' probe.")]
    public bool WritesToLeader { get; init; }

    [Key("For HTTP clients: the encoding of keys. Default: raw.")]
    public ByteEncoding KeyEncoding { get; init; } = ByteEncoding.Raw;

    [Key("For HTTP clients: the encoding of binary values in requests and responses. Default: base64url.")]
    public ByteEncoding ValueEncoding { get; init; } = ByteEncoding.Base64url;

    /// <summary>Builds the HTTP API definition. Returns null for other kinds of client.</summary>
    /// <param name="variables">The values of the {env:NAME} placeholders.</param>
    public HttpApi? ToApi(IReadOnlyDictionary<string, string> variables)
    {
        return Read is null ? null : new HttpApi
        {
            Read = Endpoint(Read, RequestPurpose.Read)!,
            Write = Endpoint(Write, RequestPurpose.Write)!,
            Delete = Endpoint(Delete, RequestPurpose.Delete),
            CompareAndSet = Endpoint(Cas, RequestPurpose.Cas),
            Create = Endpoint(Create, RequestPurpose.Create),
            LocalRead = Endpoint(LocalRead, RequestPurpose.Read),
            NoEffect = [.. NoEffect.Select(answer => answer.Pattern)],
            KeyEncoding = KeyEncoding,
            ValueEncoding = ValueEncoding,
        };

        HttpEndpoint? Endpoint(RequestSection? request, RequestPurpose purpose) =>
            request?.With(Headers).ToEndpoint(purpose, variables);
    }

    protected void CheckRequests(JsonPart part, bool isHttp)
    {
        foreach (var (name, _, _) in KeysOf(typeof(HttpSection)))
        {
            part[name]?.Refuse(!isHttp, "applies only to 'http' clients");
        }

        part.Refuse(isHttp && (Read is null || Write is null),
            "requires 'read' and 'write' requests, such as \"read\": \"GET /kv/{key}\"");
        RequestSection.CheckHeaders(part["headers"]);
        Read?.With(Headers).CheckAs(RequestPurpose.Read, part["read"]!);
        Write?.With(Headers).CheckAs(RequestPurpose.Write, part["write"]!);
        Delete?.With(Headers).CheckAs(RequestPurpose.Delete, part["delete"]!);
        Cas?.With(Headers).CheckAs(RequestPurpose.Cas, part["cas"]!);
        Create?.With(Headers).CheckAs(RequestPurpose.Create, part["create"]!);
        LocalRead?.With(Headers).CheckAs(RequestPurpose.Read, part["local_read"]!);
    }
}
