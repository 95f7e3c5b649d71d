using System.Globalization;

namespace Testbed.Clients.Etcd;

/// <summary>
/// Reads how much of its quota an etcd member uses. Every write adds a revision, which stays until somebody compacts.
/// </summary>
internal sealed class EtcdSpace(string address, ClientSecurity security)
{
    private const string QuotaMetric = "etcd_server_quota_backend_bytes";
    private const string SizeMetric = "etcd_mvcc_db_total_size_in_bytes";
    private const int PageBytes = 4096;

    /// <summary>The revision, the other fields of a key-value pair, and the header of its entry in a page.</summary>
    private const int EntryOverheadBytes = 56;

    /// <summary>The database's size changes only with its commit, every 100 ms. A write takes 1 ms.</summary>
    private const int UnreportedWrites = 200;

    private long? _quota;
    private bool _hasReadMetrics;

    /// <param name="status">The member's status, or null if the user may not read it.</param>
    public async Task<StoreSpace> ReadAsync(StatusResponse? status, CancellationToken cancel)
    {
        var size = status?.DbSize;
        if (status?.DbSizeQuota > 0)
        {
            _quota = status.DbSizeQuota;
        }
        else if (status is null || !_hasReadMetrics)
        {
            // Before etcd 3.6, only the metrics have the quota. They need no login, but cost the member more time.
            var metrics = await MetricsAsync(cancel);
            _hasReadMetrics = true;
            _quota ??= ValueOf(QuotaMetric, metrics);
            size ??= ValueOf(SizeMetric, metrics);
        }

        var space = new StoreSpace(CostOf) { UsedBytes = size, Process = $"{status?.Header?.MemberId}" };
        if (status?.Errors.Any(error => error.Contains("NOSPACE", StringComparison.Ordinal)) == true)
        {
            space = space with
            {
                Alarm = "is read-only, because its database exceeded the quota; it stays so until you run "
                    + "'etcdctl compact REVISION', 'etcdctl defrag' and 'etcdctl alarm disarm'",
            };
        }

        return _quota > 0 && size is not null
            ? space with { Limit = new SpaceLimit("quota", _quota.Value, WhenFull.StaysReadOnly) }
            : space with { Doubt = "it reports no quota, in its status or at /metrics" };
    }

    private static SpaceCost CostOf(MeanRecord record)
    {
        var revision = RevisionBytes(record.Bytes);
        return new SpaceCost(revision, revision)
        {
            Delete = RevisionBytes(record.KeyBytes), UnreportedWrites = UnreportedWrites,
        };
    }

    // etcd fills nine tenths of a page, and bbolt keeps at least two entries together on whole pages.
    private static long RevisionBytes(long bytes)
    {
        var entry = bytes + EntryOverheadBytes;
        var together = Math.Max(2, PageBytes * 9 / 10 / entry);
        var pages = ((together * entry) + PageBytes - 1) / PageBytes;
        return pages * PageBytes / together;
    }

    private static long? ValueOf(string metric, string[] lines)
    {
        var line = Array.Find(lines, line => line.StartsWith(metric + " ", StringComparison.Ordinal));
        var text = line?[metric.Length..];
        return double.TryParse(text, CultureInfo.InvariantCulture, out var value) ? (long)value : null;
    }

    /// <summary>Returns no lines if the address serves no metrics.</summary>
    private async Task<string[]> MetricsAsync(CancellationToken cancel) =>
        (await EtcdPages.ReadAsync(address, "/metrics", security, cancel))?.Split('\n') ?? [];
}
