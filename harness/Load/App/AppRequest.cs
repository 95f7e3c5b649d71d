using System.Text;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Load.App;

/// <summary>A request to the user's application, which is filled in anew each time that it is sent.</summary>
internal sealed partial class AppRequest
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    /// <summary>The headers that hold no secret. The values of all others are hidden.</summary>
    private static readonly string[] PublicHeaders = ["accept", "content-", "host", "user-agent", "cache-control"];

    private readonly WrittenRequest _written;
    private readonly AppText _url;
    private readonly List<(string Name, AppText Value)> _headers;
    private readonly AppText? _body;
    private readonly Uri? _earlierUrl;

    /// <param name="readFile">Returns the text of the file that a line names as the body.</param>
    /// <param name="earlierUrl">The URL of the first request, against which a returned path is resolved.</param>
    public AppRequest(WrittenRequest written, HttpVariables variables, Func<HttpLine, string> readFile, Uri? earlierUrl)
    {
        _written = written;
        _earlierUrl = earlierUrl;
        _url = variables.Compile(written.Url);
        _headers = [.. written.Headers.Select(header => (header.Name, variables.Compile(header.Value)))];
        _body = BodyOf(written.Body, variables, readFile);
        Sample = UrlOf(SampleValues) ?? throw written.Url.Wrong("expected a URL that begins with http:// or https://");
        foreach (var (header, line) in _headers.Zip(written.Headers, (header, line) => (header, line.Value)))
        {
            if (header.Value(SampleValues).Any(char.IsControl))
            {
                throw line.Wrong($"the header {header.Name} contains a control character");
            }

            if (header.Name.Equals("X-Request-Type", AnyCase) && header.Value(SampleValues).Equals("GraphQL", AnyCase))
            {
                throw line.Wrong(
                    "this short form is not supported; send the query as JSON, as in {\"query\": \"...\"}");
            }

            if (header.Name.Equals("Authorization", AnyCase) && ComputedLogin().IsMatch(header.Value(SampleValues)))
            {
                throw line.Wrong("a login that the editor computes is not supported; use Basic, a token or a cookie");
            }
        }
    }

    public static AppValues SampleValues => new(Guid.Empty, DateTimeOffset.UnixEpoch);

    public WrittenRequest Written => _written;

    public string Method => _written.Method;

    /// <summary>The URL for <see cref="SampleValues"/>. All requests go to its scheme, host and port.</summary>
    public Uri Sample { get; }

    public bool HasFreshId => Text(SampleValues) != Text(SampleValues with { Id = Guid.AllBitsSet });

    public static bool IsSameOrigin(Uri one, Uri other) =>
        (one.Scheme, one.Host, one.Port) == (other.Scheme, other.Host, other.Port);

    /// <summary>Returns null if the values would make the URL invalid, or lead to another host.</summary>
    /// <param name="redirect">The URL to use in place of its own.</param>
    /// <param name="isFetch">True to send a GET without the body, as a browser does after a form.</param>
    public HttpRequestMessage? ToMessage(AppValues values, Uri? redirect = null, bool isFetch = false)
    {
        if ((redirect ?? UrlOf(values)) is not { } url || !IsSameOrigin(url, Sample))
        {
            return null;
        }

        var message = new HttpRequestMessage(isFetch ? HttpMethod.Get : HttpMethod.Parse(Method), url)
        {
            Version = _written.Version,
            Content = _body is null || isFetch ? null : new ByteArrayContent(Encoding.UTF8.GetBytes(_body(values))),
        };
        foreach (var (name, value) in Headers(values))
        {
            if (!message.Headers.TryAddWithoutValidation(name, value))
            {
                message.Content?.Headers.TryAddWithoutValidation(name, value);
            }
        }

        return message;
    }

    /// <summary>Returns the parts of the request that must not be quoted if an answer repeats them.</summary>
    public IEnumerable<string> Secrets()
    {
        var values = Headers(SampleValues).Concat(_headers.Select(each => (each.Name, Value: each.Value(SampleValues))))
            .Where(header => !PublicHeaders.Any(name => header.Name.StartsWith(name, AnyCase)))
            .SelectMany(header => HeaderWord().Matches(header.Value).Select(word => word.Value).Append(header.Value));
        var fields = SecretField().Matches(_body?.Invoke(SampleValues) ?? "").Select(field => field.Groups["value"].Value);
        var ofUrl = Passwords.In(_url(SampleValues), Passwords.RequestOption);
        return values.Concat(fields).Concat(ofUrl).SelectMany(text => new[] { text, Uri.UnescapeDataString(text) });
    }

    /// <summary>Returns everything that is sent for these values, for comparisons.</summary>
    public string Text(AppValues values) =>
        _url(values) + string.Concat(_headers.Select(header => header.Value(values))) + _body?.Invoke(values);

    private string? Header(string name) =>
        _headers.Find(header => header.Name.Equals(name, AnyCase)).Value?.Invoke(SampleValues);

    private IEnumerable<(string Name, string Value)> Headers(AppValues values)
    {
        foreach (var (name, text) in _headers.Where(each => !each.Name.Equals("Content-Length", AnyCase)))
        {
            // The editors encode "Basic user password" themselves.
            var value = text(values);
            var login = PlainLogin().Match(value);
            yield return (name, login.Success ? Basic(login.Groups[1].Value, login.Groups[2].Value) : value);
        }

        // .NET ignores the login in a URL.
        if (Sample.UserInfo.Length > 0 && Header("Authorization") is null)
        {
            var parts = Sample.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString).ToList();
            yield return ("Authorization", Basic(parts[0], parts.ElementAtOrDefault(1)));
        }

        static string Basic(string user, string? password) => "Basic " + ClientSecurity.BasicLogin(user, password);
    }

    private Uri? UrlOf(AppValues values)
    {
        var isPath = values.Returned.StartsWith('/');
        var text = _url(isPath ? values : values with { Returned = Uri.EscapeDataString(values.Returned) });
        if (text.StartsWith('/'))
        {
            text = (Header("Host") ?? _earlierUrl?.GetLeftPart(UriPartial.Authority)) + text;
        }

        text = Scheme().IsMatch(text) ? text : "http://" + text;
        return Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Port: > 0 }
            ? url : null;
    }

    private AppText? BodyOf(List<HttpLine> written, HttpVariables variables, Func<HttpLine, string> readFile)
    {
        var lines = written;
        if (lines.Find(line => FileReference().IsMatch(line.Text)) is { } reference)
        {
            var path = reference with { Text = FileReference().Replace(reference.Text, "").Trim() };
            lines = lines.Count == 1 ? [.. HttpFile.Lines(path.Text, readFile(path))]
                : throw reference.Wrong("a file must be the whole body; uploads of files are not supported");
        }

        var type = Header("Content-Type") ?? "";
        var isForm = type.Contains("x-www-form-urlencoded", AnyCase);
        var lineEnd = type.StartsWith("multipart/", AnyCase) ? "\r\n" : "\n";
        var separator = isForm ? "" : lineEnd;
        var parts = lines.ConvertAll(
            line => variables.Compile(isForm ? line with { Text = FormSpace().Replace(line.Text, "") } : line));

        // Each record of these formats ends with a line feed, the last one too.
        var end = type.Contains("ndjson", AnyCase) || type.Contains("jsonl", AnyCase) ? "\n" : "";
        end = lines is [.., { Text: "" }] ? "" : end;
        return parts.Count == 0 ? null : values => string.Join(separator, parts.Select(part => part(values))) + end;
    }

    [GeneratedRegex(@"^[A-Za-z][\w+.-]*://")]
    private static partial Regex Scheme();

    [GeneratedRegex(@"^\s*<@?\s+")]
    private static partial Regex FileReference();

    // JetBrains formats a form as "name = value &", with one field to a line.
    [GeneratedRegex(@"(?<=^|[=&])\s+|\s+(?=[=&]|$)")]
    private static partial Regex FormSpace();

    // A Digest that is already computed has fields such as username="...".
    [GeneratedRegex(@"^(?:Digest\s+[^\s=]+\s+\S+$|(?:AWS|NTLM|COGNITO)\s+\S+\s)", RegexOptions.IgnoreCase)]
    private static partial Regex ComputedLogin();

    [GeneratedRegex(@"^Basic\s+([^\s:]+)[\s:]+(.+)$")]
    private static partial Regex PlainLogin();

    // The words after a scheme, and the value of each cookie.
    [GeneratedRegex(@"(?<=[\s=:]""?)[^\s;,""=]+")]
    private static partial Regex HeaderWord();

    [GeneratedRegex(
        "(?:" + Passwords.NameInRequest + """)(?:"\s*:\s*"(?<value>(?:[^"\\]|\\.)+)|[=>](?<value>[^&<\s]+))""", RegexOptions.IgnoreCase)]
    private static partial Regex SecretField();
}
