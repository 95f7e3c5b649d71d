namespace Testbed.Harness.Systems.Foreign;

/// <summary>Asks nodes of others as their description says; answers in the words of our nodes.</summary>
/// <param name="ready">Whether a node serves and has all that it missed.</param>
/// <param name="leader">Whether it leads; null: nobody does, or nobody can tell.</param>
/// <param name="nodes">What fills the blanks of each node's questions, by its address.</param>
internal sealed class ForeignProbe(
    NodeQuestion ready, NodeQuestion? leader,
    IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> nodes) : INodeProbe, IDisposable
{
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http = NewHttp();

    /// <summary>A client for nodes on this machine or near it.</summary>
    public static HttpClient NewHttp() => new(new SocketsHttpHandler
    {
        UseProxy = false, ConnectTimeout = ConnectLimit,
    });

    /// <inheritdoc/>
    public async Task<bool> IsServingAsync(string address, CancellationToken cancel) =>
        nodes.TryGetValue(address, out var node)
        && (await ready.AskAsync(_http, node, cancel).ConfigureAwait(false)).IsYes;

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, string>?> StatusAsync(
        string address, CancellationToken cancel)
    {
        if (!nodes.TryGetValue(address, out var node))
        {
            return null;
        }

        var answer = await (leader ?? NodeQuestion.IsListening).AskAsync(_http, node, cancel)
            .ConfigureAwait(false);
        if (answer.Text is null)
        {
            return null;
        }

        var status = new Dictionary<string, string>(StringComparer.Ordinal);
        if (leader is not null)
        {
            status["role"] = answer.IsYes ? "leader" : "follower";
            if (answer.Match?.Groups["term"] is { Success: true } term)
            {
                status["term"] = term.Value;
            }
        }

        return status;
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();
}
