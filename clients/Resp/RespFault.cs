using Testbed.Clients.Connections;

namespace Testbed.Clients.Resp;

/// <summary>Classifies a Redis error or a connection error.</summary>
/// <param name="Reason">A short error message, used to group failures in reports.</param>
/// <param name="NothingDone">True if the command can never take effect, so even a write may be resent.</param>
/// <param name="IsTransient">True if the error is transient, so a retry on this or another node may succeed.</param>
internal readonly record struct RespFault(string Reason, bool NothingDone, bool IsTransient)
{
    private const int MaxWords = 24;

    /// <summary>Garnet's reply to any script unless it was started with <c>--lua</c>. It has no error code.</summary>
    private const string NoScripts = "ERR This instance has Lua scripting support disabled";

    /// <summary>
    /// The errors that a server returns before executing a command, keyed by their first word. StackExchange.Redis
    /// calls them "known not applied" (its docs/Failover.md). The value is true if the error is transient. No other
    /// error proves that a command had no effect.
    /// </summary>
    private static readonly Dictionary<string, bool> Refusals = new(StringComparer.Ordinal)
    {
        ["READONLY"] = true,
        ["LOADING"] = true,
        ["MASTERDOWN"] = true,
        ["CLUSTERDOWN"] = true,
        ["TRYAGAIN"] = true,
        ["MOVED"] = true,
        ["ASK"] = true,
        ["MISCONF"] = true,
        ["NOREPLICAS"] = true,
        ["BUSY"] = true,

        // These are also checked before execution (processCommand in server.c), but a retry would not help.
        ["OOM"] = false,
        ["NOAUTH"] = false,
        ["NOPERM"] = false,
    };

    /// <inheritdoc cref="ClientAnswer.Words"/>
    public string? Words { get; private init; }

    /// <summary>True if authentication or authorization failed.</summary>
    public bool IsDenied { get; private init; }

    /// <inheritdoc cref="StoreFault.IsBusy"/>
    public bool IsBusy { get; private init; }

    /// <summary>True if the server refused a write although it calls itself the primary.</summary>
    public bool IsOfPrimary { get; private init; }

    /// <summary>Classifies a command that received no reply.</summary>
    public static RespFault Of(Delivery delivery) => delivery switch
    {
        Delivery.Unreachable or Delivery.Refused => new RespFault("no connection", true, true),
        Delivery.Late => new RespFault("no answer before the deadline", false, false),
        _ => new RespFault("the connection broke", false, true),
    };

    /// <summary>Classifies an error reply or a reply of an unexpected type.</summary>
    public static RespFault Of(in RespReply reply) =>
        reply.Error is not { } word ? new RespFault("a reply of the wrong type", false, false)
        : Refusals.TryGetValue(word, out var passes)
            ? new RespFault(word, true, passes)
            {
                IsDenied = word is "NOAUTH" or "NOPERM", IsBusy = word is "BUSY", Words = reply.Text[word.Length..],
                IsOfPrimary = word is "NOREPLICAS" or "MISCONF" or "OOM" or "BUSY",
            }
        : new RespFault("server error: " + Phrase(reply.Text), reply.Text == NoScripts, false);

    /// <summary>
    /// Normalizes an error message so that similar errors are counted together. Removes command arguments and masks
    /// words that contain digits, such as keys.
    /// </summary>
    private static string Phrase(string error)
    {
        var words = error.Split(", with args")[0].Split(' ').Take(MaxWords);
        return string.Join(' ', words.Select(word => word.Any(c => char.IsDigit(c) || char.IsControl(c)) ? "_" : word));
    }
}
