using System.Text.RegularExpressions;

namespace Testbed.Clients.Postgres;

/// <summary>Recognises the poolers and failover managers that run beside PostgreSQL.</summary>
internal static partial class PostgresCompanions
{
    public static Companions Describe() => new()
    {
        Proxies = ["pgbouncer", "pgpool", "pgcat", "odyssey"], InterpretedProxies = ["supavisor"],

        // Patroni's examples use the first for HAProxy, and PgBouncer uses the second.
        ProxyPorts = [5000, 6432],
        ManagersWithWitness = ["repmgrd"],
        SetUpPrograms = ["initdb", "pg_basebackup", "pg_autoctl", "repmgr"],
        BitnamiImages = ["postgresql", "pgpool", "pgbouncer"],
        RunsManager = RunsPatroni, RunsMonitor = RunsAutoFailoverMonitor, StateKeeperOfAsync = StateKeeperOfAsync,
    };

    /// <summary>Returns Patroni's configuration file, or null.</summary>
    public static async Task<ConfiguredValue?> PatroniFileAsync(IServerContainer container) =>
        RunsPatroni(container) ? await new ContainerLogins(container).ConfigurationAsync(".yml", ".yaml") : null;

    private static bool RunsPatroni(IServerContainer container) => container.Commands.Any(Patroni().IsMatch);

    private static bool RunsAutoFailoverMonitor(IServerContainer container) =>
        container.Commands.Append(string.Join(' ', container.Arguments)).Any(Monitor().IsMatch);

    private static async Task<string?> StateKeeperOfAsync(IServerContainer container)
    {
        if (!RunsPatroni(container))
        {
            return null;
        }

        var file = await PatroniFileAsync(container);
        var texts = container.Variables.Append(file?.Text ?? "").ToList();

        // Without its file, an etcd beside Patroni is far more likely its store than the user's database.
        var isUnknown = file is null && !texts.Exists(OtherKeeper().IsMatch);
        return isUnknown || texts.Exists(text => text.Contains("etcd", StringComparison.OrdinalIgnoreCase)) ? "etcd" : null;
    }

    [GeneratedRegex("^PATRONI_(?:CONSUL|ZOOKEEPER|EXHIBITOR|KUBERNETES|RAFT)_")]
    private static partial Regex OtherKeeper();

    [GeneratedRegex(@"pg_autoctl(?: create monitor|: monitor listener)")]
    private static partial Regex Monitor();

    [GeneratedRegex(@"(?:^|[ /])patroni(?:\.py)?(?: |$)")]
    private static partial Regex Patroni();
}
