using System.Buffers;
using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>The result of probing a node.</summary>
/// <param name="Text">The response, or null if there was none or it indicated an error.</param>
/// <param name="Match">The match of the probe's pattern, or null if it did not match.</param>
/// <param name="Failure">The reason why the probe failed, or null on success.</param>
internal sealed record ProbeResult(string? Text, Match? Match, ProbeFailure? Failure)
{
    public bool IsYes => Match is not null;

    /// <summary>The output that came with an error status or nonzero exit code. Null in all other cases.</summary>
    public string? Refusal { get; init; }

    /// <summary>True if the connection was refused.</summary>
    public bool IsPortClosed { get; init; }
}

/// <summary>
/// A probe defined in a store description: an HTTP request, text sent over TCP, a query or a command. If none is
/// given, the probe checks that the node accepts connections.
/// </summary>
internal record Probe : JsonSection
{
    private const int MaxBytes = 256 * 1024;

    [Key("The URL to request, or a path on the node's client port. The probe fails unless the status is 2xx.")]
    public string? Http { get; init; }

    [Key("A JSON request body. If set, the HTTP request is a POST.")]
    public string? Post { get; init; }

    [Key("Text to send over TCP to the client port.")]
    public string? Send { get; init; }

    [Key("SQL, or a MongoDB command in JSON, that is sent with the client's driver and settings.")]
    public string? Query { get; init; }

    [Key("The program to run, and its arguments. The probe fails unless the exit code is 0.")]
    public IReadOnlyList<string> Command { get; init; } = [];

    [Key("A regular expression that the response must match.")]
    public Regex Matches { get; init; } = new("");

    /// <summary>
    /// True if the probe may follow a redirect to another node. Status probes must not, or the leader would respond on
    /// behalf of its followers.
    /// </summary>
    protected virtual bool MayAskAnyNode => false;

    public IEnumerable<string> Texts => [Http ?? "", Post ?? "", Send ?? "", Query ?? "", Matches.ToString(), .. Command];

    /// <summary>True if the probe only checks that the node accepts connections.</summary>
    public bool OnlyConnects => this is { Http: null, Send: null, Query: null, Command: [] };

    public override void Check(JsonPart part) => part.Refuse(
        new[] { Http is not null, Send is not null, Query is not null, Command.Count > 0 }.Count(way => way) > 1,
        "must have only one of 'http', 'send', 'query' and 'command'");

    /// <summary>
    /// Probes a node. Errors are returned in the result, except that a timeout throws
    /// <see cref="OperationCanceledException"/>.
    /// </summary>
    public async Task<ProbeResult> AskAsync(ProbeTransport transport, NodeValues node, CancellationToken cancel)
    {
        try
        {
            var (text, failure) = await SendAsync(transport, node, cancel);
            if (failure is not null)
            {
                var error = string.IsNullOrWhiteSpace(text) ? failure : $"{failure}: {Quote(text)}";
                return Failed(error) with { Refusal = text };
            }

            var pattern = node.Expand(Matches);
            if (pattern.Match(text) is { Success: true } match)
            {
                return new(text, match, null);
            }

            // Only the author of a description can make use of its pattern.
            var complaint = node.IsBundled ? "is not the expected one" : $"does not match '{pattern}'";
            var why = node.Redact($"the response {Quote(text)} {complaint}");
            return new(text, null, new ProbeFailure(why) { HasResponded = true });
        }
        catch (RegexMatchTimeoutException)
        {
            return Failed($"the pattern '{Matches}' backtracks too much; simplify it", isFinal: true);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            return Failed(ProgramRun.Endless, isFinal: true);
        }
        catch (Exception e)
            when (e is UsageException or UriFormatException or NotSupportedException or InvalidOperationException
                or ExternalClientException)
        {
            return Failed(e.Message, isFinal: true);
        }
        catch (Exception e)
            when (e is HttpRequestException or SocketException or IOException or AuthenticationException
                or InvalidDataException)
        {
            cancel.ThrowIfCancellationRequested();
            var cause = e.GetBaseException();
            return Failed(cause.Message) with
            {
                IsPortClosed = cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused },
            };
        }

        ProbeResult Failed(string why, bool isFinal = false) => new(null, null, new(node.Redact(why), isFinal));

        // Redact before truncating, because a partial secret would not be recognized.
        string Quote(string text) => node.Redact(text.Trim()).ReplaceLineEndings(" ") is var line && line.Length <= 200
            ? $"'{TableLayout.Printable(line)}'" : $"'{TableLayout.Printable($"{line[..100]} ... {line[^100..]}")}'";
    }

    private async Task<(string Text, string? Failure)> CommandAsync(NodeValues node, CancellationToken cancel)
    {
        var command = node.Command(Command);
        var running = node.Place?.RunInContainer?.Invoke(command).WaitAsync(cancel)
            ?? ProgramRun.RunAsync(
                command, null, node.LoginVariables, cancel, node.UnsetVariables, node.Place?.StartCommand);
        var result = await running;
        UsageException.ThrowIf(result.IsEndless, ProgramRun.Endless);
        return (result.Output + result.Errors,
            result.ExitCode == 0 ? null : $"{Path.GetFileName(Command[0])} failed with exit code {result.ExitCode}");
    }

    private async Task<(string Text, string? Failure)> SendAsync(
        ProbeTransport transport, NodeValues node, CancellationToken cancel) => this switch
    {
        { Query: { } query } => await transport.QueryAsync(node, node.Expand(query), cancel),
        { Command.Count: > 0 } => await CommandAsync(node, cancel),
        _ when node.SendToModel(Http ?? Send, cancel) is { } response => (await response, null),
        { Http: not null } => await PageAsync(transport, node, cancel),
        _ => await LineAsync(transport.Security, node, cancel),
    };

    private async Task<(string Text, string? Failure)> PageAsync(
        ProbeTransport transport, NodeValues node, CancellationToken cancel)
    {
        var address = node.Expand(Http!);
        var scheme = transport.Security is null ? "http" : "https";
        var url = new Uri(address.StartsWith('/') ? $"{scheme}://{node["host"]}:{node["port"]}{address}" : address);
        var json = Post is null ? null : node.Expand(Post);
        using var response = await transport.SendAsync(url, json, MayAskAnyNode ? node.Addresses : [], cancel);
        var text = await TextOfAsync(response.Content, cancel);
        if (response.IsSuccessStatusCode)
        {
            return (text, null);
        }

        var redirect = response.Headers.Location is { } target ? $" (its redirect to {target} is not followed)" : "";
        return (text, $"{address} returned status {(int)response.StatusCode}{redirect}");
    }

    private static async Task<string> TextOfAsync(HttpContent content, CancellationToken cancel)
    {
        try
        {
            return await content.ReadAsStringAsync(cancel);
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            // .NET rejects many charset names, including "utf8". Fall back to UTF-8, because nearly all charsets are
            // ASCII-compatible.
            return Encoding.UTF8.GetString(await content.ReadAsByteArrayAsync(cancel));
        }
    }

    /// <summary>Skips the reply, because the client reports a failed login.</summary>
    private static async Task LogInAsync(Stream stream, string login, CancellationToken cancel)
    {
        await stream.WriteAsync(Encoding.UTF8.GetBytes(login), cancel);
        var last = new byte[1];
        while (last[0] != '\n')
        {
            await stream.ReadExactlyAsync(last, cancel);
        }
    }

    /// <summary>
    /// Sends the text over TCP, then reads until the pattern matches or the node closes the connection.
    /// </summary>
    private async Task<(string Text, string? Failure)> LineAsync(
        ClientSecurity? security, NodeValues node, CancellationToken cancel)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var host = node["host"].Trim('[', ']');
        await socket.ConnectAsync(host, int.Parse(node["port"], CultureInfo.InvariantCulture), cancel);
        if (Send is null)
        {
            return ("", null);
        }

        using Stream stream = security is null ? new NetworkStream(socket) : new SslStream(new NetworkStream(socket));
        if (stream is SslStream tls)
        {
            await tls.AuthenticateAsClientAsync(security!.Tls(host), cancel);
        }

        // Steps on nodes that the harness started may need more privileges than the client's user has.
        var logsIn = this is not ClusterStep || node.HasGeneratedLogin || node.Place is { IsAddressOnly: true };
        if (logsIn && node.LoginText() is { } login)
        {
            await LogInAsync(stream, login, cancel);
        }

        await stream.WriteAsync(Encoding.UTF8.GetBytes(node.Expand(Send)), cancel);
        var pattern = node.Expand(Matches);

        // Rent the buffer: probes run continually, and allocating arrays of this size triggers full collections.
        var answer = ArrayPool<byte>.Shared.Rent(MaxBytes);
        var filled = 0;
        var text = "";
        try
        {
            while (filled < answer.Length && (filled == 0 || !pattern.IsMatch(text))
                && await stream.ReadAsync(answer.AsMemory(filled), cancel) is > 0 and var more)
            {
                filled += more;
                text = Encoding.UTF8.GetString(answer, 0, filled);
            }
        }
        catch (OperationCanceledException) when (filled > 0)
        {
            // The node responded but keeps the connection open, so use the text received so far.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(answer);
        }

        return (text, null);
    }
}
