using System.Text.RegularExpressions;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Load.App;

/// <summary>The requests of <c>--app</c>: one that is repeated, and optionally one that reads its write back.</summary>
internal sealed partial class AppScript
{
    /// <summary>The text that replaces a secret in an answer of the application.</summary>
    public const string Hidden = "{secret}";

    private const int MinSecretLength = 4;

    private readonly Redactor _secrets;

    /// <summary>Throws <see cref="UsageException"/> with the place of the first error. It has no side effects.</summary>
    /// <param name="name">The name of the file, for an error that has no line.</param>
    /// <param name="environment">Returns the value of an environment variable, or null.</param>
    /// <param name="readFile">Returns the text of the file that a line names.</param>
    public AppScript(
        string name, IEnumerable<HttpLine> lines, Func<string, string?> environment, Func<HttpLine, string> readFile)
    {
        var requests = HttpFile.Parse(lines);
        UsageException.ThrowIf(requests.Count == 0, $"{name} has no request; add one, such as POST http://localhost:8080/orders");
        if (requests is [_, _, var third, ..])
        {
            throw third.Url.Wrong("a third request is not supported; keep one that writes, and one that reads it back");
        }

        var variables = new HttpVariables(requests[0], earlier: null, environment);
        Probe = new AppRequest(requests[0], variables, readFile, earlierUrl: null);
        List<string> secrets = [.. Probe.Secrets(), .. variables.FromEnvironment];
        if (requests is [var first, var second])
        {
            variables = new HttpVariables(second, first, environment);
            ReadBack = new AppRequest(second, variables, readFile, Probe.Sample);
            ReturnedPath = variables.ReturnedPath;
            secrets.AddRange([.. ReadBack.Secrets(), .. variables.FromEnvironment]);
            CheckPair(first.Url, second.Url);
        }

        _secrets = new Redactor(secrets.Where(secret => secret.Length >= MinSecretLength), Hidden);
    }

    public AppRequest Probe { get; }

    public AppRequest? ReadBack { get; }

    /// <inheritdoc cref="HttpVariables.ReturnedPath"/>
    public string? ReturnedPath { get; }

    public bool OnlyReads => Probe.Method is "GET" or "HEAD" or "OPTIONS";

    /// <summary>Returns the method and the URL of a request, as they may be shown and saved.</summary>
    public string Describe(AppRequest request)
    {
        var path = request.Sample.AbsolutePath.Replace(Guid.Empty.ToString(), "ID", StringComparison.Ordinal);
        if (request == ReadBack && ReturnedPath is not null)
        {
            path = path.TrimEnd('/') + "/...";
        }

        return $"{request.Method} {request.Sample.Scheme}://{request.Sample.Authority}{Redact(path)}";
    }

    /// <summary>Hides the secrets of the requests, and whatever else looks like a token.</summary>
    public string Redact(string text) => Token().Replace(_secrets.Redact(text), Hidden);

    [GeneratedRegex(Passwords.Token)]
    private static partial Regex Token();

    private void CheckPair(HttpLine first, HttpLine second)
    {
        if (ReadBack!.Method is "PUT" or "PATCH" or "DELETE")
        {
            throw second.Wrong($"the second request must read the first one's write back, but it is a {ReadBack.Method}");
        }

        if (ReturnedPath is null && !ReadBack.HasFreshId)
        {
            throw second.Wrong("the second request must read an id back: use {{$guid}} in both requests, or "
                + "{{NAME.response.body.$.id}} with '# @name NAME' above the first");
        }

        if (ReturnedPath is null && !Probe.HasFreshId)
        {
            throw first.Wrong("the second request reads an id that this one does not write; use {{$guid}} here too");
        }
    }
}
