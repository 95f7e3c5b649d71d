using System.Net;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Load.App;

/// <summary>The cookies and values from the requests before the load. They do not change afterwards.</summary>
internal sealed class AppSession
{
    private const int MinSecretLength = 4;

    private readonly CookieContainer _cookies = new();
    private readonly Dictionary<string, string> _values = [];

    /// <summary>The values by the key that <see cref="HttpVariables.KeyOf"/> gives.</summary>
    public IReadOnlyDictionary<string, string> Values => _values;

    public void Keep(string key, string value) => _values[key] = value;

    public void KeepCookies(Uri url, IEnumerable<string> headers)
    {
        foreach (var header in headers)
        {
            try
            {
                _cookies.SetCookies(url, header);
            }
            catch (CookieException)
            {
                // A browser ignores a malformed cookie too.
            }
        }
    }

    /// <summary>Adds the cookies to a request. Those that the file gives take precedence.</summary>
    public void AddCookies(HttpRequestMessage message)
    {
        var kept = _cookies.GetCookies(message.RequestUri!).Select(cookie => $"{cookie.Name}={cookie.Value}").ToList();
        if (kept.Count == 0)
        {
            return;
        }

        var written = message.Headers.NonValidated.TryGetValues("Cookie", out var values)
            ? values.SelectMany(value => value.Split(';', StringSplitOptions.TrimEntries)).ToList() : [];
        var cookies = written.UnionBy(kept, each => each.Split('=')[0]);
        message.Headers.Remove("Cookie");
        message.Headers.TryAddWithoutValidation("Cookie", string.Join("; ", cookies));
    }

    public string Redact(string text)
    {
        var secrets = _values.Values.Concat(_cookies.GetAllCookies().Select(cookie => cookie.Value));
        return new Redactor(secrets.Where(secret => secret.Length >= MinSecretLength), AppScript.Hidden).Redact(text);
    }
}
