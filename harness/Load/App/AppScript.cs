using System.Text.RegularExpressions;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Load.App;

/// <summary>
/// The requests of <c>--app</c>: any that run once, such as a login; a write that is repeated; and optionally its read.
/// </summary>
internal sealed partial class AppScript
{
    /// <summary>The text that replaces a secret in an answer of the application.</summary>
    public const string Hidden = "{secret}";

    private const int MinSecretLength = 4;

    private readonly List<AppRequest> _preparations = [];
    private readonly List<(WrittenRequest Request, string Path)> _used = [];
    private readonly Redactor _secrets;

    /// <summary>Throws <see cref="UsageException"/> with the place of the first error. It has no side effects.</summary>
    /// <param name="name">The name of the file, for an error that has no line.</param>
    /// <param name="chosen">The requests that the user named. See <see cref="RequestChoice"/>.</param>
    /// <param name="environment">Returns the value of an environment variable, or null.</param>
    /// <param name="readFile">Returns the text of the file that a line names.</param>
    public AppScript(
        string name, IEnumerable<HttpLine> lines, IReadOnlyList<string> chosen, Func<string, string?> environment,
        Func<HttpLine, string> readFile)
    {
        var all = HttpFile.Parse(lines);
        UsageException.ThrowIf(
            all.Count == 0, $"{name} has no request; add one, such as POST http://localhost:8080/orders");
        var choice = RequestChoice.Of(name, all, chosen);
        List<string> secrets = [];
        HashSet<WrittenRequest> prepared = [];
        choice.Logins.ForEach(Prepare);
        Probe = Compile(choice.Write, write: null, earlierUrl: null).Request;
        if (choice.Read is { } read)
        {
            (ReadBack, ReturnedPath) = Compile(read, choice.Write, Probe.Sample);
            CheckPair(choice.Write.Url, read.Url);
        }

        _secrets = new Redactor(secrets.Where(secret => secret.Length >= MinSecretLength), Hidden);

        void Prepare(WrittenRequest written)
        {
            if (prepared.Add(written))
            {
                _preparations.Add(Compile(written, write: null, earlierUrl: null).Request);
            }
        }

        // A request whose answer another one uses is sent once before it, whether or not the user has named it.
        (AppRequest Request, string? ReturnedPath) Compile(
            WrittenRequest written, WrittenRequest? write, Uri? earlierUrl)
        {
            var variables = new HttpVariables(written.OrThrow(), write, all, environment);
            var request = new AppRequest(written, variables, readFile, earlierUrl);
            secrets.AddRange([.. request.Secrets(), .. variables.FromEnvironment]);
            _used.AddRange(variables.FromAnswers);
            variables.FromAnswers.ForEach(use => Prepare(use.Request));
            return (request, variables.ReturnedPath);
        }
    }

    /// <summary>The requests that run once, in their order.</summary>
    public IReadOnlyList<AppRequest> Preparations => _preparations;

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

    /// <summary>Returns the parts of a request's answer that other requests use, such as <c>body.token</c>.</summary>
    public IEnumerable<string> PathsUsedOf(AppRequest request)
    {
        if (request == Probe)
        {
            return ReturnedPath is null ? [] : [ReturnedPath];
        }

        return _used.Where(use => use.Request == request.Written).Select(use => use.Path).Distinct();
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
                + "{{NAME.response.body.$.id}} with '# @name NAME' above the first; or name only the write, with "
                + RequestChoice.Option);
        }

        if (ReturnedPath is null && !Probe.HasFreshId)
        {
            throw first.Wrong("the second request reads an id that this one does not write; use {{$guid}} here too");
        }
    }
}
