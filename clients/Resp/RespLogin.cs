using System.Globalization;
using System.Net;
using System.Text;
using Testbed.Clients.Connections;
using Testbed.Transport;

namespace Testbed.Clients.Resp;

/// <summary>The commands with which every connection to a Redis server begins.</summary>
internal sealed class RespLogin
{
    private readonly string[]? _select;
    private readonly Dictionary<DnsEndPoint, DnsEndPoint> _addressMap = [];
    private readonly Func<string, string>? _reachAnnounced;

    public RespLogin(ExternalClientOptions options)
    {
        Security = new ClientSecurity(options);
        RoundTrip = options.RoundTrip;
        IsSingleUse = options.IsSingleUse;
        var text = options.Settings.GetValueOrDefault(RoutingClient.DatabaseSetting, "0");
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var database))
        {
            throw new ExternalClientException(
                $"the client setting '{RoutingClient.DatabaseSetting}' must be a number, such as 0; got '{text}'");
        }

        // Some proxies and users cannot select even the default database.
        _select = database == 0 ? null : ["SELECT", database.ToString(CultureInfo.InvariantCulture)];
        _reachAnnounced = options.ReachAnnounced;
        var pairs = options.Settings.GetValueOrDefault(RespClient.AddressMapSetting, "");
        foreach (var pair in pairs.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (pair.Split('=') is not [var announced, var reached])
            {
                throw new ExternalClientException(
                    $"the client setting '{RespClient.AddressMapSetting}' must list pairs, such as redis1:6379=localhost:7001");
            }

            _addressMap[Parse(announced)] = Parse(reached);
        }
    }

    public ClientSecurity Security { get; }

    public ByteCounters Network { get; } = new();

    /// <inheritdoc cref="ExternalClientOptions.RoundTrip"/>
    public TimeSpan RoundTrip { get; }

    /// <inheritdoc cref="ExternalClientOptions.IsSingleUse"/>
    public bool IsSingleUse { get; }

    /// <summary>Returns the encoded AUTH command, or null if the settings contain no login.</summary>
    public static string? TextOf(IReadOnlyDictionary<string, string> settings) =>
        AuthCommand(settings.GetValueOrDefault("user"), settings.GetValueOrDefault("password")) is { } words
            ? $"*{words.Length}\r\n" + string.Concat(words.Select(word => $"${Encoding.UTF8.GetByteCount(word)}\r\n{word}\r\n"))
            : null;

    /// <summary>Explains a server's refusal of a connection in one line.</summary>
    public static string Explain(RespReply refusal)
    {
        var words = refusal.Text.Split(". ")[0].TrimEnd('.');
        return refusal.Error switch
        {
            "NOAUTH" => $"the server requires a password ({words}); {StoreFault.PasswordAdvice}",
            "WRONGPASS" => $"the server rejected the login ({words}); check the user, and {StoreFault.PasswordAdvice}",
            _ => $"the server refused the connection: {words}",
        };
    }

    public DnsEndPoint AddressOf(string text) => Reach(Parse(text));

    /// <summary>Returns the address at which this machine reaches a server that the store announces.</summary>
    public DnsEndPoint Reach(DnsEndPoint announced) => _reachAnnounced is null
        ? _addressMap.GetValueOrDefault(announced, announced) : Parse(_reachAnnounced(HostAndPort.Format(announced)));

    /// <summary>
    /// Queues the commands before it returns, so that the caller can pipeline its own. The result is the server's error
    /// if it refused the user or the database, and otherwise null.
    /// </summary>
    public async Task<RespReply?> SendAsync(RespConnection connection)
    {
        var authenticating = AskAsync(AuthCommand(Security.User, Security.Password));
        var selecting = AskAsync(_select);

        // A server that needs no password replies with another error, and can be used.
        if (await authenticating is { Error: "WRONGPASS" } refusal)
        {
            return refusal;
        }

        return await selecting is { IsError: true } error ? error : null;

        Task<RespReply?> AskAsync(string[]? command) =>
            command is null ? Task.FromResult<RespReply?>(null) : connection.AskAsync(long.MaxValue, command);
    }

    public static string[]? AuthCommand(string? user, string? password) => (user, password) switch
    {
        ([_, ..], _) => ["AUTH", user, password ?? ""],
        (_, [_, ..]) => ["AUTH", password],
        _ => null,
    };

    private DnsEndPoint Parse(string text) => HostAndPort.Parse(text, Security.UsesTls ? 6380 : 6379);
}
