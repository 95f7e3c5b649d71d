using System.Globalization;
using Testbed.Clients.Sql;
using Testbed.Operations;

namespace Testbed.Clients.Postgres;

/// <summary>Describes a PostgreSQL server. Facts that a user may be denied have their own questions.</summary>
internal static class PostgresDescriber
{
    /// <summary>Pgpool-II would send some queries to a standby. This comment sends them where writes go.</summary>
    private const string Select = "/*NO LOAD BALANCE*/ SELECT ";

    /// <summary>Stands in the place of "false" for a server that is not in recovery, but refuses writes.</summary>
    private const string Fenced = "fenced";

    public const string Self = Select + "CASE WHEN pg_is_in_recovery() THEN 'true' "
        + $"WHEN current_setting('transaction_read_only') = 'on' THEN '{Fenced}' ELSE 'false' END, "
        + "coalesce(host(inet_server_addr()), 'local'), "
        + "current_setting('port'), extract(epoch FROM pg_postmaster_start_time())::text, "
        + "extract(epoch FROM clock_timestamp() - pg_postmaster_start_time())::text";

    /// <summary>A WAL file's name begins with the timeline. Aurora has no such files, and would log an error.</summary>
    public const string Timeline = Select + "left(pg_walfile_name(pg_current_wal_lsn()), 8) "
        + "WHERE NOT pg_is_in_recovery() AND to_regproc('aurora_version') IS NULL";

    public const string Cluster = Select + "system_identifier::text FROM pg_control_system()";

    public const string Standbys = Select + "pid, host(client_addr) " + PostgresSurvey.FromStandbys;

    /// <summary>An ordinary user sees only the first column and the last, which is in milliseconds.</summary>
    public const string Receiver = Select + "pid, to_hex(received_tli), sender_host, "
        + "(SELECT setting FROM pg_settings WHERE name = 'recovery_min_apply_delay') FROM pg_stat_wal_receiver";

    public const string Directory = Select + "setting FROM pg_settings WHERE name = 'data_directory'";

    public static async Task<ServerDescription> DescribeAsync(AskServer ask, Detail detail)
    {
        var self = await ask(Self);
        if (SqlAnswers.RowsOf(self.Value) is not [[var recovers, var host, var port, var started, var uptime]])
        {
            return ServerDescription.Of(self.Why ?? Unknown.NotReported);
        }

        var address = $"{host}:{port}";
        var server = new ServerDescription
        {
            Identity = address, Process = started, Role = NodeRole.Replica, KeepsLog = true,
            IsFenced = recovers == Fenced,
        };
        if (recovers is "false" or Fenced)
        {
            var timeline = (await ask(Timeline)).Column(0).Then(Hexadecimal);
            var primary = new WritingServer(address, address, started, SqlAnswers.Number(uptime))
            {
                Timeline = timeline.IsKnown ? timeline.Value : null,
            };
            server = server with { Role = NodeRole.Primary, Term = timeline, Primaries = [primary] };
        }

        if (detail == Detail.Role)
        {
            return server;
        }

        server = server with
        {
            Cluster = (await ask(Cluster)).Column(0),
            Members = (await ask(Standbys)).Then<string[]>(
                text => Array.ConvertAll(SqlAnswers.RowsOf(text), row => row[^1])),
            DataDirectory = (await ask(Directory)).Column(0),
        };
        if (server.Role.Is(NodeRole.Primary))
        {
            return server;
        }

        var receiver = await ask(Receiver);
        return server with
        {
            Term = receiver.Column(1).Then(Hexadecimal),
            Source = receiver.Column(2),
            Delay = TimeSpan.FromMilliseconds(SqlAnswers.Number(receiver.Column(3).Value) ?? 0),
            Pending = receiver.Is("") ? "is a standby that is not connected to a primary" : null,
        };
    }

    private static Fact<long> Hexadecimal(string text) =>
        long.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var number)
            ? number : default(Fact<long>);
}
