using System.Data.Common;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Sql;

/// <summary>Opens sessions to one node. The drivers' pools are not used: they drop a session's commands.</summary>
internal sealed class SqlLogin : IDisposable
{
    public const string PrepareSetting = "prepare";

    private readonly SqlDialect _dialect;
    private readonly ExternalClientOptions _options;
    private readonly DbDataSource _source;
    private readonly bool? _prepares;
    private volatile bool _hasSucceeded;

    public SqlLogin(SqlDialect dialect, string node, ExternalClientOptions options)
    {
        _dialect = dialect;
        _options = options;
        _hasSucceeded = options.IsSingleUse;
        if (options.Settings.TryGetValue(PrepareSetting, out var text))
        {
            _prepares = bool.TryParse(text, out var isOn) ? isOn : throw new ExternalClientException(
                $"the client setting '{PrepareSetting}' must be 'true' or 'false'; got '{text}'");
        }

        Primary = new PrimaryWatch(options.RoundTrip, options.Time);
        Security = new ClientSecurity(options, canNegotiate: true);
        _source = dialect.CreateSource(node, options, Security);
    }

    public ClientSecurity Security { get; }

    public PrimaryWatch Primary { get; }

    /// <summary>True if a login has shown that the node is a pooler.</summary>
    public bool IsPooler { get; private set; }

    /// <summary>True if statements are not prepared because the node turned out to be a pooler.</summary>
    public bool AvoidsPreparing => _prepares is null && IsPooler;

    public async Task<SqlSession> OpenAsync(CancellationToken cancel)
    {
        var session = new SqlSession(_dialect, await _source.OpenConnectionAsync(cancel), Primary);
        try
        {
            var limit = ConnectionPolicy.LoginTravel(_options.RoundTrip)
                + (_hasSucceeded ? ConnectionPolicy.RepeatedLoginTimeout : ConnectionPolicy.LoginTimeout);
            session.TimeoutSeconds = (int)limit.TotalSeconds;
            var keepsStatements = await _dialect.SetUpAsync(session, _options, cancel);
            session.Prepares = _prepares ?? keepsStatements;

            // Pgpool-II gives itself away only in the sessions whose reads it sends to a standby.
            IsPooler |= !keepsStatements;
            session.TimeoutSeconds = 0;
            _hasSucceeded = true;
            return session;
        }
        catch
        {
            session.Close();
            throw;
        }
    }

    public void Dispose() => _source.Dispose();
}
