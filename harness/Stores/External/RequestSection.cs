using System.Text.RegularExpressions;
using Testbed.Clients.Http;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>Describes one request of an HTTP client.</summary>
internal sealed partial record RequestSection : JsonSection
{
    private const string ContentType = "Content-Type";
    private const string Form = "application/x-www-form-urlencoded";

    [Key("Method and path, such as GET /kv/{key}.", IsShorthand = true)]
    public required string Request { get; init; }

    [Key("The HTTP headers to send with this request.")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    [Key("The request body, as JSON or text. Default: the value, unless the path or a header contains it.", TakesJson = true)]
    public string? Body { get; init; }

    [Key("For reads: the path of the value in a JSON response, such as kvs.0.value. Default: the whole body.")]
    public string? Value { get; init; }

    [Key("Responses that mean success. Default: 200, and for writes also 201 and 204.")]
    public IReadOnlyList<AnswerSection>? Ok { get; init; }

    [Key("For reads and deletes: responses that mean the key is absent. Default: 404.")]
    public IReadOnlyList<AnswerSection>? Absent { get; init; }

    [Key("For 'cas' and 'create' requests: responses that mean the condition did not hold.")]
    public IReadOnlyList<AnswerSection> Conflict { get; init; } = [];

    private IEnumerable<string> Names =>
        Headers.Values.Append(Request).Append(Body ?? "").SelectMany(Placeholders.Parts)
            .Where(part => part.IsPlaceholder).Select(part => part.Text);

    public override void Check(JsonPart part)
    {
        part.Refuse(!RequestLine().IsMatch(Request),
            "must be an HTTP method and an ASCII path without spaces, such as 'GET /kv/{key}'");
        CheckHeaders(part["headers"]);
    }

    public static void CheckHeaders(JsonPart? headers)
    {
        foreach (var (name, value) in headers?.Members ?? [])
        {
            value.Refuse(!HeaderName().IsMatch(name) || value.Text.AsSpan().ContainsAnyExceptInRange(' ', '~'),
                "is not a valid header: use a name without spaces or colons, and a single-line ASCII value");

            // With an Expect header, .NET sends the headers before the body and may resend them.
            value.Refuse(name.ToLowerInvariant() is "expect" or "content-length" or "transfer-encoding",
                "is controlled by the client; remove it");
        }
    }

    /// <summary>Returns a copy with the common headers added. The request's own headers take precedence.</summary>
    public RequestSection With(IReadOnlyDictionary<string, string> common) => this with
    {
        Headers = Headers.UnionBy(common, header => header.Key, StringComparer.OrdinalIgnoreCase).ToDictionary(),
    };

    /// <summary>
    /// Validates the request for its purpose. A mistake here would otherwise look like a bug in the store.
    /// </summary>
    public void CheckAs(RequestPurpose purpose, JsonPart part)
    {
        string[] needed = purpose switch
        {
            RequestPurpose.Cas => [HttpTemplate.Key, HttpTemplate.Value, HttpTemplate.Expected],
            RequestPurpose.Write or RequestPurpose.Create => [HttpTemplate.Key, HttpTemplate.Value],
            _ => [HttpTemplate.Key],
        };
        var used = (this with { Body = BodyFor(purpose) }).Names.ToList();
        var stray = used.Except(needed)
            .FirstOrDefault(name => !name.StartsWith(Placeholders.Variable, StringComparison.Ordinal));
        part.Refuse(stray is not null, $"cannot use {{{stray}}}, only {{{string.Join("}, {", needed)}}} and {{env:NAME}}");
        var missing = needed.Except(used).FirstOrDefault();
        part.Refuse(missing is not null, $"must use {{{missing}}} in its path, headers or body");

        var isConditional = purpose is RequestPurpose.Cas or RequestPurpose.Create;
        part.Refuse(isConditional && Conflict.Count == 0,
            "requires 'conflict', the responses that indicate a failed precondition, such as 412");
        part["conflict"]?.Refuse(!isConditional, "applies only to 'cas' and 'create' requests");
        part["absent"]?.Refuse(SendsValue(purpose), "applies only to reads and deletes");
        part["value"]?.Refuse(purpose != RequestPurpose.Read, "applies only to reads; to send a value, put {value} in 'body'");
    }

    public HttpEndpoint ToEndpoint(RequestPurpose purpose, IReadOnlyDictionary<string, string> variables)
    {
        var line = RequestLine().Match(Request);
        var body = BodyFor(purpose);
        var headers = new Dictionary<string, string>(Headers, StringComparer.OrdinalIgnoreCase);
        if (body is not null)
        {
            headers.TryAdd(ContentType, ContentTypeOf(body));
        }

        return new HttpEndpoint
        {
            Method = HttpMethod.Parse(line.Groups["method"].Value),
            Target = Template(line.Groups["target"].Value, TextPlace.Url),
            Headers = headers.ToDictionary(header => header.Key, header => Template(header.Value, TextPlace.Header)),
            Body = body is null ? null : Template(body, PlaceIn(headers[ContentType])),
            ValuePath = Value,
            Ok = Patterns(Ok, purpose == RequestPurpose.Read ? [200] : [200, 201, 204]),
            Absent = Patterns(Absent, SendsValue(purpose) ? [] : [404]),
            Conflict = Patterns(Conflict, []),
        };

        HttpTemplate Template(string text, TextPlace place) => new([.. Placeholders.Parts(text)], place, variables);
    }

    private static AnswerPattern[] Patterns(IReadOnlyList<AnswerSection>? given, int[] defaults) =>
        [.. given?.Select(answer => answer.Pattern) ?? defaults.Select(status => new AnswerPattern(status))];

    private static bool SendsValue(RequestPurpose purpose) =>
        purpose is not (RequestPurpose.Read or RequestPurpose.Delete);

    private string? BodyFor(RequestPurpose purpose) =>
        Body ?? (SendsValue(purpose) && !Names.Contains(HttpTemplate.Value) ? "{value}" : null);

    private static string ContentTypeOf(string body)
    {
        if (JsonStart().IsMatch(body))
        {
            return "application/json";
        }

        return FormStart().IsMatch(body) ? Form : "application/octet-stream";
    }

    private static TextPlace PlaceIn(string contentType)
    {
        if (contentType.Contains("json", StringComparison.OrdinalIgnoreCase))
        {
            return TextPlace.JsonString;
        }

        return contentType.StartsWith(Form, StringComparison.OrdinalIgnoreCase) ? TextPlace.Url : TextPlace.PlainBody;
    }

    [GeneratedRegex(@"^\s*(?<method>[A-Za-z]+) +(?<target>/[!-~-[#]]*)\s*$")]
    private static partial Regex RequestLine();

    [GeneratedRegex(@"^[A-Za-z0-9_.-]+\z")]
    private static partial Regex HeaderName();

    [GeneratedRegex(@"^\s*(\[|\{?\s*"")")]
    private static partial Regex JsonStart();

    [GeneratedRegex(@"^[\w{}.-]+=")]
    private static partial Regex FormStart();
}

internal enum RequestPurpose
{
    Read,
    Write,
    Delete,
    Cas,
    Create,
}

internal sealed record AnswerSection : JsonSection
{
    [Key("The HTTP status code of the response.", IsShorthand = true, Min = 200, Max = 599)]
    public required int Status { get; init; }

    [Key("A regular expression that the response body must match.")]
    public Regex? Matches { get; init; }

    [Key("A JSON path that must be missing, null or false in the response.")]
    public new string? Lacks { get; init; }

    public AnswerPattern Pattern => new(Status, Matches, Lacks);
}
