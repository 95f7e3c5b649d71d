using System.Collections.Concurrent;
using System.Globalization;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Exec;

/// <summary>
/// Interprets the error codes of Maelstrom's protocol (resources/errors.edn). A definite error proves that the request
/// had no effect. After any other code, including an unrecognized one, a write's outcome is unknown.
/// </summary>
internal sealed class ExecErrors(Func<string, string> redact)
{
    public const int NotSupported = 10;
    public const int Crash = 13;
    public const int Abort = 14;
    public const int PreconditionFailed = 22;

    /// <summary>Our own code, because 11 also stands for a failover. Maelstrom leaves codes from 1000 free.</summary>
    public const int Busy = 1429;

    private const int MalformedRequest = 12;
    private const int KeyDoesNotExist = 20;
    private const int KeyExists = 21;
    private const int Conflict = 30;

    // The maximum number of distinct error messages. Errors are counted per message, so this bounds memory use.
    private const int MaxPhrases = 100;

    private static readonly Dictionary<int, (string Name, bool IsDefinite)> Known = new()
    {
        [0] = ("timeout", false),
        [1] = ("node not found", true),
        [NotSupported] = ("not supported", true),
        [11] = ("temporarily unavailable", true),
        [MalformedRequest] = ("malformed request", true),
        [Crash] = ("crash", false),
        [Abort] = ("abort", true),
        [KeyDoesNotExist] = ("key does not exist", true),
        [KeyExists] = ("key already exists", true),
        [PreconditionFailed] = ("precondition failed", true),
        [Conflict] = ("transaction conflict", true),
        [Busy] = ("busy", true),
    };

    private readonly ConcurrentDictionary<(int Code, string? Text), string> _phrases = new();

    /// <summary>Returns false if the same request would get this error again.</summary>
    public static bool MayBeTransient(int code) =>
        code is not (NotSupported or MalformedRequest or KeyDoesNotExist or KeyExists or PreconditionFailed);

    public ClientAnswer Of(ExecCall call, int code, string? text)
    {
        var kind = call.Kind;
        var isDefinite = Known.TryGetValue(code, out var known) && known.IsDefinite;
        return (kind, code) switch
        {
            (RequestKind.Get or RequestKind.Delete, KeyDoesNotExist) => new ClientAnswer(Outcome.NotFound),

            // A create cannot legitimately fail because the key is absent. The program probably implements only
            // Maelstrom's basic lin-kv workload, which has no create_if_not_exists.
            (_, KeyDoesNotExist) when call.Creates =>
                new ClientAnswer(Outcome.Failed, "the client program ignores create_if_not_exists"),
            (RequestKind.CompareAndSet, KeyDoesNotExist or KeyExists or PreconditionFailed) =>
                new ClientAnswer(Outcome.PreconditionFailed),
            (RequestKind.Transaction, Abort or PreconditionFailed or Conflict) =>
                new ClientAnswer(Outcome.Aborted, Phrase(code, text)),
            _ => new ClientAnswer(isDefinite || call.IsRead ? Outcome.Failed : Outcome.Unknown, Phrase(code, text)),
        };
    }

    public string Phrase(int code, string? text) =>
        _phrases.TryGetValue((code, text), out var phrase) ? phrase
        : _phrases.Count >= MaxPhrases ? "other errors"
        : _phrases.GetOrAdd((code, text), error => string.Create(CultureInfo.InvariantCulture,
            $"error {error.Code}: {(error.Text is { } said ? LastWords.Plain(redact(said)) : Name(error.Code))}"));

    private static string Name(int code) => Known.TryGetValue(code, out var known) ? known.Name : "no text";
}
