using System.Net;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores.Redaction;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>Sends the requests of <c>--app</c>, and classifies the answers by their status.</summary>
/// <param name="redact">Hides the run's other passwords, which an error of the application may quote.</param>
internal sealed partial class AppClient(
    AppScript script, HttpMessageHandler handler, TimeProvider time, Func<string, string> redact) : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private const int MaxRedirects = 5;
    private const int MaxBodyBytes = 256 * 1024;
    private const int MaxQuotedChars = 200;

    private readonly HttpMessageInvoker _http = new(handler);
    private readonly AppSession _session = new();

    /// <param name="followsForm">True to check that the page after a form's redirect is no login page.</param>
    public async Task<AppAnswer> SendAsync(
        AppRequest request, AppValues values, CancellationToken cancel, bool followsForm = false)
    {
        values = values with { Session = _session.Values };
        try
        {
            return await time.WithinAsync(Timeout, limit => FollowAsync(request, values, followsForm, limit), cancel)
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
            var advice = e.InnerException is AuthenticationException
                ? $"; for a self-signed certificate, give {AppTransport.TrustOption} FILE" : "";
            return new AppAnswer(AppReply.Failed, $"{what}: {Shorten(e.GetBaseException().Message)}{advice}");
        }
    }

    /// <summary>Sends a request that comes before the load, such as a login, and keeps what it brings.</summary>
    public async Task<AppAnswer> PrepareAsync(AppRequest request, CancellationToken cancel)
    {
        var answer = await SendAsync(request, new AppValues(Guid.NewGuid(), time.GetUtcNow()), cancel);
        if (!answer.IsOk)
        {
            return answer;
        }

        foreach (var (path, value) in answer.Values)
        {
            _session.Keep(HttpVariables.KeyOf(request.Written, path), value);
        }

        return script.PathsUsedOf(request).FirstOrDefault(path => !answer.Values.ContainsKey(path)) is { } missing
            ? answer with { Reply = AppReply.Denied, Lead = $"{answer.Lead} without a value at {missing}" }
            : answer;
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

    private async Task<AppAnswer> FollowAsync(
        AppRequest request, AppValues values, bool followsForm, CancellationToken cancel)
    {
        var isPreparation = script.Preparations.Contains(request);
        Uri? target = null;
        AppAnswer? ofForm = null;
        for (var redirects = 0; redirects <= MaxRedirects; redirects++)
        {
            using var message = request.ToMessage(values, target, isFetch: ofForm is not null);
            if (message is null)
            {
                return new AppAnswer(AppReply.Failed, $"points to another host, which is not followed: {Place(target)}");
            }

            _session.AddCookies(message);
            using var response = await _http.SendAsync(message, cancel);
            var body = await ReadAsync(response.Content, cancel);
            var status = (int)response.StatusCode;
            var url = message.RequestUri!;
            _session.KeepCookies(url, isPreparation ? Header(response, "Set-Cookie") : []);
            var isRedirect = status is 301 or 302 or 303 or 307 or 308
                && Uri.TryCreate(url, Header(response, "Location").FirstOrDefault(), out target);
            var isLoginForm = redirects > 0 && !isRedirect && !isPreparation && PasswordField().IsMatch(body);
            if (isLoginForm || (isRedirect && IsLogin(target!) && !IsLogin(request.Sample)))
            {
                return new AppAnswer(AppReply.Denied, $"redirects to a login page: {Place(target)}", status);
            }

            if (!isRedirect)
            {
                return ofForm ?? Classify(request, response, body, url, target);
            }

            // After a form, 302 and 303 lead to its result. A permanent redirect means that nothing was written.
            if (message.Method != HttpMethod.Get && status == 301)
            {
                return new AppAnswer(AppReply.Failed, $"answers 301, so the URL has moved to {Place(target)}", status);
            }

            if (message.Method != HttpMethod.Get && status is 302 or 303)
            {
                // The write is complete, so the next page must count neither for its time nor for its outcome.
                var place = target;
                ofForm = Classify(request, response, body: "", url, target) with
                {
                    Body = place!.PathAndQuery, Quote = () => Place(place),
                };
                if (!followsForm || !AppRequest.IsSameOrigin(target!, request.Sample))
                {
                    return ofForm;
                }
            }
        }

        return ofForm ?? new AppAnswer(AppReply.Failed, $"redirects more than {MaxRedirects} times");

        bool IsLogin(Uri url) =>
            RequestChoice.IsLogin((AppRequest.IsSameOrigin(url, request.Sample) ? "" : url.Host) + url.AbsolutePath);
    }

    /// <param name="redirect">The place to which the request was last redirected, or null.</param>
    private AppAnswer Classify(AppRequest request, HttpResponseMessage response, string body, Uri url, Uri? redirect)
    {
        var status = (int)response.StatusCode;
        var (reply, meaning) = status switch
        {
            >= 200 and < 300 => (AppReply.Ok, ""),
            302 or 303 when redirect is not null => (AppReply.Ok, ""),
            _ when status == 429 || (status == 403 && Header(response, "X-RateLimit-Remaining").Contains("0")) =>
                (AppReply.RateLimited, " (a rate limit)"),
            401 or 403 => (AppReply.Denied, " (a token or login that is missing, wrong or expired)"),
            _ => (AppReply.Failed, ""),
        };
        var type = response.Content.Headers.ContentType?.MediaType;
        var cookies = Header(response, "Set-Cookie").Select(each => CookieValue().Match(each).Value).ToList();
        var values = script.PathsUsedOf(request)
            .Select(path => (Path: path, Value: ValueOf(path, response, body, url)));
        return new AppAnswer(reply, $"answers {status}{meaning}", status)
        {
            Body = body,
            Form = AnswerForm.Of(status, type, redirect, body, isCut: Encoding.UTF8.GetByteCount(body) >= MaxBodyBytes),
            Quote = () => Quote(body, isPage: type == "text/html", cookies),
            Values = values.Where(each => each.Value is [_, ..]).ToDictionary(each => each.Path, each => each.Value!),
        };
    }

    private string Quote(string body, bool isPage, List<string> cookies)
    {
        foreach (var cookie in cookies.Where(cookie => cookie.Length > 0))
        {
            body = body.Replace(cookie, AppScript.Hidden, StringComparison.Ordinal);
        }

        return Shorten(WebUtility.HtmlDecode(isPage ? Markup().Replace(body, " ") : body));
    }

    private static string? ValueOf(string place, HttpResponseMessage response, string body, Uri url)
    {
        var path = place.Split(['.', '[', ']'], StringSplitOptions.RemoveEmptyEntries);
        var value = path switch
        {
            ["headers", var name] => Header(response, name).FirstOrDefault(),
            _ => ValueAt(path[1..], body),
        };

        // Only the path of a link is kept, since the application may not know the name by which it is reached.
        var isLink = string.Equals(place, "headers.Location", StringComparison.OrdinalIgnoreCase)
            || value?.Contains("://", StringComparison.Ordinal) == true;
        return isLink && value is not null && Uri.TryCreate(url, value, out var link) ? link.PathAndQuery : value;
    }

    private string Place(Uri? url) => url is null ? "an invalid URL" : Shorten($"{url.Scheme}://{url.Authority}{url.AbsolutePath}");

    /// <summary>Secrets are hidden first, because the end of the quote might cut one in two.</summary>
    private string Shorten(string text)
    {
        const int MaxSearchedChars = 4 * 1024;
        text = Spaces().Replace(TableLayout.Printable(text), " ").Trim();
        text = _session.Redact(OutputFilter.Apply(redact(text[..Math.Min(text.Length, MaxSearchedChars)])));
        text = Passwords.HideInText(script.Redact(text), AppScript.Hidden);
        return text.Length <= MaxQuotedChars ? text : string.Concat(text.EnumerateRunes().Take(MaxQuotedChars)) + " ...";
    }

    [GeneratedRegex("""type\s*=\s*["']?password""", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordField();

    [GeneratedRegex(@"(?<=^[^=]*=)[^;]{4,}")]
    private static partial Regex CookieValue();

    // An element that is never closed ends with the text. Otherwise each one would search the whole rest.
    [GeneratedRegex(@"<style.*?(?:</style>|$)|<script.*?(?:</script>|$)|<[^<>]*>",
        RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex Markup();

    // Format characters can reverse or hide the text around them.
    [GeneratedRegex(@"[\s\p{Cf}]+")]
    private static partial Regex Spaces();
}
