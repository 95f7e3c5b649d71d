using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Harness.Machine.Timing;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>Returns the address at which this machine reaches a host and port that a request names.</summary>
internal delegate DnsEndPoint AppRoute(DnsEndPoint named);

/// <param name="Words">The application's reaction, as in <see cref="AppMetrics.LastFailure"/>.</param>
internal sealed record AppAnswer(AppReply Reply, string Words, int Status = 0)
{
    /// <summary>The id or the path that the application returned for a write, or null.</summary>
    public string? Returned { get; init; }

    /// <summary>True if it says that there is no such record, by its status or by an empty result.</summary>
    public bool IsAbsent { get; init; }
}

/// <summary>Sends the requests of <c>--app</c>, and classifies the answers.</summary>
/// <param name="redact">Hides the run's other passwords, which an error of the application may quote.</param>
internal sealed partial class AppClient(
    AppScript script, HttpMessageHandler handler, TimeProvider time, Func<string, string> redact) : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private const int MaxRedirects = 5;
    private const int MaxBodyBytes = 256 * 1024;
    private const int MaxQuotedChars = 160;

    private readonly HttpMessageInvoker _http = new(handler);

    /// <param name="isRelayed">True if each new connection starts a process, so that 20 a second are too many.</param>
    public static HttpMessageHandler Connect(AppRoute route, bool isRelayed) => new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        AutomaticDecompression = DecompressionMethods.All,
        RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
        ConnectTimeout = Timeout,

        // A lasting connection would reach only one of the application's processes, and so only one pool. A request
        // could also fail because the server was just closing it.
        PooledConnectionLifetime = isRelayed ? Timeout : TimeSpan.Zero,
        ConnectCallback = async (context, cancel) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(route(context.DnsEndPoint), cancel);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        },
    };

    public async Task<AppAnswer> SendAsync(AppRequest request, AppValues values, CancellationToken cancel)
    {
        try
        {
            return await time.WithinAsync(Timeout, limit => FollowAsync(request, values, limit), cancel)
                ?? new AppAnswer(AppReply.Failed, "gives no answer");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or InvalidDataException or FormatException)
        {
            var isUnreachable = e is HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                    or HttpRequestError.SecureConnectionError,
            };
            var what = isUnreachable ? "cannot be reached" : "breaks off its answer";
            return new AppAnswer(AppReply.Failed, $"{what}: {Shorten(e.GetBaseException().Message)}");
        }
    }

    public void Dispose() => _http.Dispose();

    private static async Task<string> ReadAsync(HttpContent content, CancellationToken cancel)
    {
        await using var stream = await content.ReadAsStreamAsync(cancel);
        using var text = new MemoryStream();
        var buffer = new byte[4096];
        while (text.Length < MaxBodyBytes && await stream.ReadAsync(buffer, cancel) is > 0 and var count)
        {
            text.Write(buffer, 0, count);
        }

        return Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length);
    }

    private static IEnumerable<string> Header(HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values) ? values : [];

    private static string? ValueAt(string[] path, string body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var value = document.RootElement;
            foreach (var step in path)
            {
                value = value.ValueKind == JsonValueKind.Array && int.TryParse(step, out var index)
                    ? value[index] : value.GetProperty(step);
            }

            return value.ValueKind is JsonValueKind.String or JsonValueKind.Number ? value.ToString() : null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or IndexOutOfRangeException)
        {
            return path.Length == 0 ? body.Trim() : null;
        }
    }

    private async Task<AppAnswer> FollowAsync(AppRequest request, AppValues values, CancellationToken cancel)
    {
        Uri? target = null;
        AppAnswer? ofForm = null;
        for (var redirects = 0; redirects <= MaxRedirects; redirects++)
        {
            using var message = request.ToMessage(values, target, isFetch: ofForm is not null);
            if (message is null)
            {
                return new AppAnswer(AppReply.Failed, $"points to another host, which is not followed: {Place(target)}");
            }

            using var response = await _http.SendAsync(message, cancel);
            var body = await ReadAsync(response.Content, cancel);
            var status = (int)response.StatusCode;
            var url = message.RequestUri!;
            var isRedirect = status is 301 or 302 or 303 or 307 or 308
                && Uri.TryCreate(url, Header(response, "Location").FirstOrDefault(), out target);
            var isLoginForm = redirects > 0 && !isRedirect && PasswordField().IsMatch(body);
            if (isLoginForm || (isRedirect && IsLogin(target!) && !IsLogin(request.Sample)))
            {
                return new AppAnswer(AppReply.Denied, $"redirects to a login page: {Place(target)}", status);
            }

            if (!isRedirect)
            {
                var answer = Classify(response, body, url);
                return answer.Reply == AppReply.Ok ? ofForm ?? answer : answer;
            }

            // After a form, 302 and 303 lead to its result. A permanent redirect means that nothing was written.
            if (message.Method != HttpMethod.Get && status == 301)
            {
                return new AppAnswer(AppReply.Failed, $"answers 301, so the URL has moved to {Place(target)}", status);
            }

            if (message.Method != HttpMethod.Get && status is 302 or 303)
            {
                ofForm = new AppAnswer(AppReply.Ok, "", status) { Returned = Returned(response, body, url) };
            }
        }

        return new AppAnswer(AppReply.Failed, $"redirects more than {MaxRedirects} times");

        bool IsLogin(Uri url) =>
            LoginWord().IsMatch((AppRequest.IsSameOrigin(url, request.Sample) ? "" : url.Host) + url.AbsolutePath);
    }

    private AppAnswer Classify(HttpResponseMessage response, string body, Uri url)
    {
        var status = (int)response.StatusCode;
        if (response.IsSuccessStatusCode)
        {
            var isEmpty = body.Trim() is "" or "null" or "[]" or "{}" && script.ReadBack?.Method != "HEAD";
            return new AppAnswer(AppReply.Ok, $"answers {status} without a result", status)
            {
                Returned = Returned(response, body, url), IsAbsent = isEmpty,
            };
        }

        var (reply, meaning) = status switch
        {
            _ when status == 429 || (status == 403 && Header(response, "X-RateLimit-Remaining").Contains("0")) =>
                (AppReply.RateLimited, " (a rate limit)"),
            401 or 403 => (AppReply.Denied, " (a token or login that is missing, wrong or expired)"),
            _ => (AppReply.Failed, ""),
        };
        foreach (var cookie in Header(response, "Set-Cookie").Select(each => CookieValue().Match(each).Value))
        {
            body = cookie.Length > 0 ? body.Replace(cookie, AppScript.Hidden, StringComparison.Ordinal) : body;
        }

        var isPage = response.Content.Headers.ContentType?.MediaType == "text/html";
        var quote = Shorten(WebUtility.HtmlDecode(isPage ? Markup().Replace(body, " ") : body));
        return new AppAnswer(reply, $"answers {status}{meaning}" + (quote.Length == 0 ? "" : $": \"{quote}\""), status)
        {
            IsAbsent = status is 404 or 410,
        };
    }

    private string? Returned(HttpResponseMessage response, string body, Uri url)
    {
        var path = script.ReturnedPath?.Split(['.', '[', ']'], StringSplitOptions.RemoveEmptyEntries);
        var value = path switch
        {
            null => null,
            ["headers", var name] => Header(response, name).FirstOrDefault(),
            _ => ValueAt(path[1..], body),
        };

        // Only the path of a link is kept, since the application may not know the name by which it is reached.
        var isLink = string.Equals(script.ReturnedPath, "headers.Location", StringComparison.OrdinalIgnoreCase)
            || value?.Contains("://", StringComparison.Ordinal) == true;
        return isLink && value is not null && Uri.TryCreate(url, value, out var link) ? link.PathAndQuery : value;
    }

    private string Place(Uri? url) => url is null ? "an invalid URL" : Shorten($"{url.Scheme}://{url.Authority}{url.AbsolutePath}");

    /// <summary>Secrets are hidden first, because the end of the quote might cut one in two.</summary>
    private string Shorten(string text)
    {
        const int MaxSearchedChars = 16 * 1024;
        text = Spaces().Replace(TableLayout.Printable(text), " ").Trim();
        text = script.Redact(OutputFilter.Apply(redact(text[..Math.Min(text.Length, MaxSearchedChars)])));
        return text.Length <= MaxQuotedChars ? text : string.Concat(text.EnumerateRunes().Take(MaxQuotedChars)) + " ...";
    }

    [GeneratedRegex(@"(?:^|[/._-])(?:log-?[io]n|sign[-_]?in|sso|oauth2?|auth|authorize|saml2?)(?:[/._-]|$)", RegexOptions.IgnoreCase)]
    private static partial Regex LoginWord();

    [GeneratedRegex("""type\s*=\s*["']?password""", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordField();

    [GeneratedRegex(@"(?<=^[^=]*=)[^;]{4,}")]
    private static partial Regex CookieValue();

    [GeneratedRegex(@"<style.*?</style>|<script.*?</script>|<[^<>]*>",
        RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex Markup();

    // Format characters can reverse or hide the text around them.
    [GeneratedRegex(@"[\s\p{Cf}]+")]
    private static partial Regex Spaces();
}
