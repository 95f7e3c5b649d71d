using Testbed.Clients.MySql;
using Testbed.Evaluation;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores.External;

namespace Testbed.Tests.Unit.Runs;

public sealed class ConfiguredPromisesTests
{
    private const string SemiSync = "Slaves_connected=1 Rpl_semi_sync_master_status=ON rpl_semi_sync_master_";

    [Theory]
    [InlineData("log_bin=ON", "linearizable, linearizable-scans, serializable", null)]
    [InlineData("log_bin=OFF", "no-lost-writes, serializable", "log_bin")]
    [InlineData("sync_binlog=0", "serializable", "sync_binlog=0")]
    [InlineData("innodb_flush_log_at_trx_commit=2 log_bin=OFF", "serializable", "trx_commit=2")]
    [InlineData("Slaves_connected=1", "serializable", "asynchronous")]
    [InlineData("Slaves_connected=1 Rpl_semi_sync_master_status=ON", "linearizable, linearizable-scans, serializable", null)]
    [InlineData(SemiSync + "wait_point=AFTER_COMMIT", "no-lost-writes, serializable", "AFTER_COMMIT")]
    [InlineData(SemiSync + "timeout=10000", "serializable", "timeout=10000")]
    [InlineData(SemiSync + "timeout=18446744073709551615", "linearizable, linearizable-scans, serializable", null)]
    [InlineData(SemiSync + "wait_no_slave=OFF", "serializable", "wait_no_slave")]
    [InlineData("Slaves_connected=1 Rpl_semi_sync_slave_status=ON", "serializable", "asynchronous")]
    [InlineData("Rpl_semi_sync_source_status=ON Rpl_semi_sync_source_clients=1 rpl_semi_sync_source_timeout=1", "serializable", "source_timeout")]
    [InlineData("wsrep_on=ON wsrep_sync_wait=7 log_bin=OFF", "linearizable, linearizable-scans, read-committed", "Galera")]
    [InlineData("wsrep_on=ON wsrep_sync_wait=1", "no-lost-writes, read-committed", "wsrep_sync_wait=1")]
    public void An_attached_MariaDB_promises_only_what_its_variables_support(string set, string promised, string? named)
    {
        var described = ExternalSystems.Find("mariadb")!.Facts.Promises;

        var caveats = MySqlSurvey.Of(Variables(set)).Caveats;

        Assert.Equal(promised, PromiseText.Of(ConfiguredPromises.Of(described, caveats)));
        Assert.Contains(named ?? "no note", ConfiguredPromises.Note(described, caveats) ?? "no note", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Slaves_connected=1", false)]
    [InlineData(SemiSync + "timeout=10000", false)]
    [InlineData(SemiSync + "timeout=18446744073709551615 sync_binlog=0", true)]
    [InlineData("group_replication_group_name=shop sync_binlog=0", true)]
    public void Only_its_replication_decides_whether_a_primary_needs_its_replicas(string set, bool needsReplicas) =>
        Assert.Equal(needsReplicas, MySqlSurvey.Of(Variables(set)).NeedsReplicas);

    private static Dictionary<string, string> Variables(string set) =>
        $"{set} read_only=OFF log_bin=ON sync_binlog=1".Split(' ').Select(pair => pair.Split('='))
            .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => pair[1]);
}
