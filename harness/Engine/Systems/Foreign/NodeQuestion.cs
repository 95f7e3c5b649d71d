using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace Testbed.Harness.Systems.Foreign;

/// <summary>What a node said.</summary>
/// <param name="Text">Its answer; null when there was none.</param>
/// <param name="Match">What was looked for in it; null when it is not there.</param>
internal readonly record struct NodeAnswer(string? Text, Match? Match)
{
    /// <summary>It answered, and with what was looked for.</summary>
    public bool IsYes => Match is not null;
}

/// <summary>
/// Something that a node can be asked, as a description words it: a page over HTTP, a line over TCP, or a
/// command. Without any of them the question is whether it takes connections.
/// </summary>
internal sealed class NodeQuestion
{
    private const int MostBytes = 256 * 1024;
    private static readonly TimeSpan MatchLimit = TimeSpan.FromSeconds(1);

    private string? _http;
    private string? _post;
    private string? _send;
    private IReadOnlyList<string> _command = [];
    private Regex _matches = new("", RegexOptions.CultureInvariant);

    /// <summary>Whether the node takes connections.</summary>
    public static NodeQuestion IsListening { get; } = new();

    /// <summary>What a command says.</summary>
    public static NodeQuestion Of(IReadOnlyList<string> command) => new() { _command = command };

    /// <summary>The program that asks; null where none is needed.</summary>
    public string? Program => _command.Count > 0 ? _command[0] : null;

    /// <summary>The names that <see cref="Read"/> knows.</summary>
    public static string[] Names { get; } = ["http", "post", "send", "command", "matches"];

    /// <summary>Reads one from a description, which may allow further names beside these.</summary>
    public static NodeQuestion Read(JsonPart part, params string[] further)
    {
        part.Allowing([.. Names, .. further]);
        var question = new NodeQuestion
        {
            _http = part["http"]?.AsText(), _post = part["post"]?.AsText(), _send = part["send"]?.AsText(),
            _command = part["command"]?.AsWords() ?? [],
        };
        if (new[] { question._http, question._send, question.Program }.Count(way => way is not null) > 1)
        {
            throw part.Wrong("asks in several ways; leave one of http, send and command");
        }

        if (part["matches"] is { } pattern)
        {
            try
            {
                question._matches = new Regex(
                    pattern.AsText(), RegexOptions.Multiline | RegexOptions.CultureInvariant, MatchLimit);
            }
            catch (ArgumentException e)
            {
                throw pattern.Wrong("is no regular expression: " + e.Message);
            }
        }

        return question;
    }

    /// <summary>
    /// Asks a node. Never throws for what the node can cause; <see cref="OperationCanceledException"/> when it
    /// takes too long.
    /// </summary>
    public async Task<NodeAnswer> AskAsync(
        HttpClient http, IReadOnlyDictionary<string, string> node, CancellationToken cancel)
    {
        try
        {
            var text = _http is not null ? await PageAsync(http, node, cancel).ConfigureAwait(false)
                : _command.Count > 0 ? await RunAsync(node, cancel).ConfigureAwait(false)
                : await LineAsync(node, cancel).ConfigureAwait(false);
            return new NodeAnswer(
                text, text is not null && _matches.Match(text) is { Success: true } match ? match : null);
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or IOException
            or RegexMatchTimeoutException or System.ComponentModel.Win32Exception)
        {
            cancel.ThrowIfCancellationRequested();
            return default;
        }
    }

    /// <summary>The page; null when the node says that something is wrong.</summary>
    private async Task<string?> PageAsync(
        HttpClient http, IReadOnlyDictionary<string, string> node, CancellationToken cancel)
    {
        var address = Blanks.Fill(_http!, node);
        using var request = new HttpRequestMessage(
            _post is null ? HttpMethod.Get : HttpMethod.Post,
            address.StartsWith('/') ? $"http://{node["host"]}:{node["port"]}{address}" : address);
        if (_post is not null)
        {
            request.Content = new StringContent(Blanks.Fill(_post, node), Encoding.UTF8, "application/json");
        }

        using var response = await http.SendAsync(request, cancel).ConfigureAwait(false);
        var text = await response.Content.ReadAsStringAsync(cancel).ConfigureAwait(false);
        return response.IsSuccessStatusCode ? text : null;
    }

    private async Task<string?> RunAsync(IReadOnlyDictionary<string, string> node, CancellationToken cancel)
    {
        var command = ProgramSearch.Command(
            [.. _command.Select(word => Blanks.Fill(word, node))],
            node.GetValueOrDefault("here", Environment.CurrentDirectory));
        var info = new ProcessStartInfo(command[0])
        {
            UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        foreach (var word in command.Skip(1))
        {
            info.ArgumentList.Add(word);
        }

        using var process = Process.Start(info) ?? throw new IOException("it did not start");
        try
        {
            process.StandardInput.Close();
            var errors = process.StandardError.ReadToEndAsync(cancel);
            var output = await process.StandardOutput.ReadToEndAsync(cancel).ConfigureAwait(false);
            await process.WaitForExitAsync(cancel).ConfigureAwait(false);
            output += await errors.ConfigureAwait(false);
            return process.ExitCode == 0 ? output : null;
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    /// <summary>
    /// What comes back for a line, until what is looked for is there or the node has closed the connection.
    /// </summary>
    private async Task<string?> LineAsync(IReadOnlyDictionary<string, string> node, CancellationToken cancel)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var port = int.Parse(node["port"], CultureInfo.InvariantCulture);
        await socket.ConnectAsync(node["host"].Trim('[', ']'), port, cancel).ConfigureAwait(false);
        if (_send is null)
        {
            return "";
        }

        await socket.SendAsync(Encoding.UTF8.GetBytes(Blanks.Fill(_send, node)), cancel)
            .ConfigureAwait(false);
        var answer = new byte[MostBytes];
        var filled = 0;
        while (filled < answer.Length
            && await socket.ReceiveAsync(answer.AsMemory(filled), cancel).ConfigureAwait(false)
                is > 0 and var more)
        {
            filled += more;
            if (_matches.IsMatch(Encoding.UTF8.GetString(answer, 0, filled)))
            {
                break;
            }
        }

        return Encoding.UTF8.GetString(answer, 0, filled);
    }
}
