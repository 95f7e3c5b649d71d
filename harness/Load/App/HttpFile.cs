using System.Globalization;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Load.App;

/// <summary>A part of a <c>.http</c> file, with the place that errors name. They never quote values.</summary>
internal sealed record HttpLine(string Place, string Text)
{
    public UsageException Wrong(string why) => new(Evaluation.TableLayout.Printable($"{Place}: {why}"));
}

/// <summary>Reads the syntax that the <c>.http</c> files of Visual Studio and JetBrains have in common.</summary>
internal sealed partial class HttpFile
{
    private const string Methods = "GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS";

    private readonly Dictionary<string, HttpLine> _variables = [];
    private readonly Queue<HttpLine> _lines;

    private HttpFile(IEnumerable<HttpLine> lines) => _lines = new(lines);

    /// <summary>The next line of the current request, or null at its end.</summary>
    private string? Next =>
        _lines.TryPeek(out var line) && !line.Text.TrimStart().StartsWith("###", StringComparison.Ordinal)
            ? line.Text : null;

    /// <summary>Splits a text at the line ends of any system.</summary>
    public static IEnumerable<HttpLine> Lines(string file, string text) => LineEnd().Split(text).Select((line, i) =>
        new HttpLine(string.Create(CultureInfo.InvariantCulture, $"{file}:{i + 1}"), line.Trim('\uFEFF', '\u001A')));

    /// <summary>Returns all requests. One with a mistake has an <see cref="WrittenRequest.Error"/>.</summary>
    public static List<WrittenRequest> Parse(IEnumerable<HttpLine> lines)
    {
        var file = new HttpFile(lines);
        List<WrittenRequest> requests = [];
        HttpLine? separator = null;
        do
        {
            if (file.ReadRequest() is { } request)
            {
                request.Title = separator?.Text.Trim().Trim('#', ' ') is [_, ..] title ? title : null;
                requests.Add(request);
            }
        }
        while (file._lines.TryDequeue(out separator));

        // REST Client also finds a variable that is defined further down.
        foreach (var (name, definition) in file._variables)
        {
            requests.ForEach(request => request.Variables.TryAdd(name, definition));
        }

        return requests;
    }

    private static bool IsComment(string text) => text.TrimStart() is ['#', ..] or ['/', '/', ..];

    /// <summary>Reads up to the next separator. Returns null if there are only comments and variables.</summary>
    private WrittenRequest? ReadRequest()
    {
        string? name = null;
        while (Next is not null)
        {
            var line = _lines.Dequeue();
            var text = line.Text.Trim();
            if (Variable().Match(text) is { Success: true } variable)
            {
                _variables[variable.Groups[1].Value] = line with { Text = variable.Groups[2].Value };
            }
            else if (RequestName().Match(text) is { Success: true } named)
            {
                name = named.Groups[1].Value;
            }
            else if (text.Length > 0 && !IsComment(text))
            {
                return ReadFrom(line with { Text = text }, name);
            }
        }

        return null;
    }

    private WrittenRequest ReadFrom(HttpLine first, string? name)
    {
        var request = new WrittenRequest("not supported", first, []) { Name = name };
        try
        {
            request = ReadRequestLine(first, name);
            ReadHeaders(request);
            ReadBody(request);
        }
        catch (UsageException e)
        {
            request.Error = e;
            while (Next is not null)
            {
                _lines.Dequeue();
            }
        }

        return request;
    }

    private WrittenRequest ReadRequestLine(HttpLine line, string? name)
    {
        var text = line.Text;
        while (Next is { } next
            && (UrlContinuation().IsMatch(next) || (text[^1] is '?' or '&' && next is [' ' or '\t', ..])))
        {
            text += _lines.Dequeue().Text.Trim();
        }

        if (RequestLine().Match(text) is not { Success: true } parts)
        {
            throw line.Wrong(text switch
            {
                ['<', ..] => "scripts before a request are not supported; use {{$guid}} for a fresh id",
                ['@', ..] => "expected a variable, such as @host = http://localhost:8080",
                _ when OtherMethod().Match(text) is { Success: true } other =>
                    $"the method {other.Value} is not supported; use {Methods.Replace("|", ", ", StringComparison.Ordinal)}",
                _ => "expected a request, such as POST http://localhost:8080/orders",
            });
        }

        var method = parts.Groups["method"].Success ? parts.Groups["method"].Value.ToUpperInvariant() : "GET";
        var url = line with { Text = parts.Groups["url"].Value };
        return new WrittenRequest(method, url, new(_variables))
        {
            Name = name,
            Version = parts.Groups["version"].Value switch
            {
                "" or "1.0" or "1.1" => new(1, 1),
                "2" or "2.0" => new(2, 0),
                _ => throw line.Wrong("this version of HTTP is not supported; use HTTP/1.1 or HTTP/2"),
            },
        };
    }

    private void ReadHeaders(WrittenRequest request)
    {
        while (Next is { } text && !string.IsNullOrWhiteSpace(text) && !text.TrimStart().StartsWith('>'))
        {
            var line = _lines.Dequeue();
            if (IsComment(text))
            {
                continue;
            }

            if (Header().Match(text) is { Success: true } header)
            {
                request.Headers.Add((header.Groups[1].Value, line with { Text = header.Groups[2].Value.Trim() }));
            }
            else if (char.IsWhiteSpace(text[0]) && text.TrimStart()[0] is not ('{' or '[')
                && request.Headers is [.., var (name, value)])
            {
                request.Headers[^1] = (name, value with { Text = $"{value.Text} {text.Trim()}" });
            }
            else
            {
                throw line.Wrong("expected a header, such as Accept: text/plain; put an empty line before a body");
            }
        }
    }

    private void ReadBody(WrittenRequest request)
    {
        while (Next is { } text)
        {
            var line = _lines.Dequeue();
            var start = text.TrimStart();
            var hasText = request.Body.Exists(each => !IsComment(each.Text) && each.Text.Trim().Length > 0);
            if (SavedResponse().IsMatch(start) || (request.Body.Count == 0 && start.Length == 0))
            {
                continue;
            }

            if (start is ['>', ' ' or '{', ..])
            {
                ReadHandler(request, line);
            }
            else if (NextRequest().IsMatch(start))
            {
                throw line.Wrong("put a line with ### between two requests");
            }
            else if (!hasText && UsualHeader().IsMatch(start))
            {
                throw line.Wrong("this header would be sent as the body; remove the empty line before it");
            }
            else
            {
                request.Body.Add(line);
            }
        }

        RemoveComments(request);
    }

    /// <summary>
    /// Removes the lines that cannot belong to the body. In a text such as Markdown or YAML, a line that looks like a
    /// comment is kept, unless a blank line separates it from the end of the text.
    /// </summary>
    private static void RemoveComments(WrittenRequest request)
    {
        var body = request.Body;
        var type = request.Headers
            .Find(header => header.Name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase)).Value;
        var first = body.Find(line => !IsComment(line.Text) && line.Text.Trim().Length > 0);
        var hasNoComments = type is null ? first is null || first.Text.TrimStart() is ['{' or '[', ..]
            : TypeWithoutComments().IsMatch(type.Text);
        if (hasNoComments || first?.Text.TrimStart() is ['<', ' ' or '@', ..])
        {
            body.RemoveAll(line => IsComment(line.Text));
        }

        var lastText = body.FindLastIndex(line => !IsComment(line.Text) && line.Text.Trim().Length > 0);
        if (body.FindIndex(lastText + 1, line => line.Text.Trim().Length == 0) is >= 0 and var end)
        {
            body.RemoveRange(end, body.Count - end);
        }

        body.RemoveRange(0, body.TakeWhile(line => line.Text.Trim().Length == 0).Count());
    }

    private void ReadHandler(WrittenRequest request, HttpLine line)
    {
        var script = line.Text.Trim();
        while (!script.EndsWith("%}", StringComparison.Ordinal) && Next is not null)
        {
            var next = _lines.Dequeue().Text;
            script += IsComment(next) ? "" : next.Trim();
        }

        if (Handler().Match(script) is not { Success: true } handler)
        {
            throw line.Wrong("a response handler may only save values, as in client.global.set(\"id\", response.body.id)");
        }

        foreach (var (name, path) in handler.Groups["name"].Captures.Zip(handler.Groups["path"].Captures))
        {
            request.Saved[name.Value] = HeaderLookup().Replace(path.Value, "headers.$1");
        }
    }

    [GeneratedRegex(@"\r*\n|\r")]
    private static partial Regex LineEnd();

    [GeneratedRegex("json|x-www-form-urlencoded", RegexOptions.IgnoreCase)]
    private static partial Regex TypeWithoutComments();

    [GeneratedRegex(@"^@([\w.-]+)\s*=\s*(.*)$")]
    private static partial Regex Variable();

    [GeneratedRegex(@"^(?:#|//)\s*@name[\s=]+([\w-]+)$")]
    private static partial Regex RequestName();

    [GeneratedRegex(@"^\s+/(?!/)|^\s*[?&]")]
    private static partial Regex UrlContinuation();

    // A query may have spaces, as OData's filters do.
    // Without a method, only a scheme, a path or a variable distinguishes a URL from a stray word.
    [GeneratedRegex(
        $@"^(?:(?<method>{Methods})\s+|(?=https?://|/|\{{\{{))"
        + @"(?<url>(?>\{\{[^{}]*\}\}|\S|(?<=\?.*) (?! *(?:HTTP/|#|//)))+)(?:\s+HTTP/(?<version>.+))?$",
        RegexOptions.IgnoreCase)]
    private static partial Regex RequestLine();

    [GeneratedRegex($@"^(?!(?:{Methods})\b)[A-Z]{{3,12}}(?=\s)")]
    private static partial Regex OtherMethod();

    [GeneratedRegex($@"^(?:{Methods})\s+(?:https?://|/|\{{\{{)")]
    private static partial Regex NextRequest();

    [GeneratedRegex(@"^\s*([A-Za-z0-9_.-]+)\s*:(.*)$")]
    private static partial Regex Header();

    [GeneratedRegex(@"^(?:Content-Type|Accept|Authorization|Cookie):", RegexOptions.IgnoreCase)]
    private static partial Regex UsualHeader();

    // JetBrains saves responses in files, and lists earlier ones below a request.
    [GeneratedRegex(@"^(?:<>|>>!?) ")]
    private static partial Regex SavedResponse();

    [GeneratedRegex("""
        ^>\s*\{%(?:\s*client\.global\.set\(\s*["'](?<name>[\w.-]+)["']\s*,\s*response\.(?<path>body[\w.\[\]]*|headers\.valueOf\(["'][\w-]+["']\))\s*\)\s*;?)*\s*%\}$
        """)]
    private static partial Regex Handler();

    [GeneratedRegex("""headers\.valueOf\(["']([\w-]+)["']\)""")]
    private static partial Regex HeaderLookup();
}
