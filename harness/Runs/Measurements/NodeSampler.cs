using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>
/// Samples every node into <c>nodes.csv</c> and totals its resource usage during the measurement. A counter that
/// decreases indicates a new process, which started at zero, so its full value is added.
/// </summary>
internal sealed class NodeSampler(ICluster cluster, RunClock clock, Action<IReadOnlyList<NodeRow>> write)
{
    private readonly Usage[] _usage = [.. Enumerable.Range(0, cluster.Count).Select(_ => new Usage())];
    private readonly SemaphoreSlim[] _one =
        [.. Enumerable.Range(0, cluster.Count).Select(_ => new SemaphoreSlim(1))];

    private readonly NodeRow[] _rows = new NodeRow[cluster.Count];
    private readonly Lock _keeping = new();
    private volatile IReadOnlyList<NodeRow> _last = [];

    /// <summary>The newest sample; empty before the first.</summary>
    public IReadOnlyList<NodeRow> Last => _last;

    public RoleWatch Roles { get; } = new(cluster, clock);

    /// <summary>The time at which the latest sample began.</summary>
    public long LastBeganNanos { get; private set; }

    /// <summary>True while resource usage is being accumulated.</summary>
    public bool Measuring { get; set; }

    /// <summary>Returns the resource usage of a node, accumulated while <see cref="Measuring"/> was true.</summary>
    public Usage Of(int node) => _usage[node];

    public async Task SampleAsync(CancellationToken cancel)
    {
        await SampleAsync(TimeSpan.Zero, cancel);
        Keep();
    }

    /// <summary>
    /// Samples until every live node has reported its storage size. A busy node may miss a sample, which would make the
    /// cluster total too low. External stores never report the size and are sampled once.
    /// </summary>
    public async Task<IReadOnlyList<NodeRow>> SampleAllAsync(CancellationToken cancel)
    {
        var maxSamples = cluster.HasStorageMetrics ? 5 : 1;
        for (var i = 0; i < maxSamples; i++)
        {
            await SampleAsync(cancel);
            if (Last.All(r => r.StorePayloadBytes is not null || !r.MayServe))
            {
                break;
            }
        }

        return Last;
    }

    /// <summary>
    /// Samples until cancelled. The nodes are staggered, because querying all at once would take CPU time from
    /// concurrent operations and raise the run's p99.
    /// </summary>
    /// <param name="interval">Returns the current sampling interval.</param>
    public Task RunAsync(Func<TimeSpan> interval, CancellationToken cancel) => clock.RepeatAsync(
        SamplePace.Frequent,
        async () =>
        {
            var wanted = interval();
            if (wanted <= SamplePace.Frequent || clock.NowNanos - LastBeganNanos >= wanted.TotalNanoseconds)
            {
                await SampleAsync(SamplePace.Frequent, cancel);
                Keep();
            }
        },
        cancel);

    /// <summary>Samples every node, staggered over the given period. The cluster may have no nodes.</summary>
    private Task SampleAsync(TimeSpan over, CancellationToken cancel)
    {
        LastBeganNanos = clock.NowNanos;
        return Task.WhenAll(Enumerable.Range(0, cluster.Count).Select(async node =>
        {
            var laterNanos = (long)over.TotalNanoseconds * node / cluster.Count;
            await clock.DelayUntilAsync(clock.NowNanos + laterNanos, cancel);
            await SampleNodeAsync(node, cancel);
        }));
    }

    /// <summary>
    /// Samples one node. Calls are serialized per node, since reordered samples would look like a counter reset.
    /// </summary>
    private async Task SampleNodeAsync(int node, CancellationToken cancel)
    {
        await _one[node].WaitAsync(cancel);
        try
        {
            var askedNanos = clock.NowNanos;
            var row = await cluster.SampleAsync(node, cancel);
            Roles.Add(node, row.Seen, askedNanos);
            _usage[node].Add(row, Measuring);
            _rows[node] = row;
        }
        finally
        {
            _one[node].Release();
        }
    }

    /// <summary>Writes the latest sample of every node.</summary>
    private void Keep()
    {
        lock (_keeping)
        {
            var now = clock.NowNanos;
            _last = [.. _rows.Select(row => row with { TNs = now })];
            write(_last);
        }
    }

    internal sealed class Usage
    {
        private readonly Dictionary<NodeMetric, double> _before = [];
        private readonly Dictionary<NodeMetric, double> _sums = [];

        /// <summary>The increase of a counter, or the maximum of any other metric.</summary>
        public double this[NodeMetric metric] => _sums.GetValueOrDefault(metric);

        /// <summary>Returns the same value as the indexer, or null if no sample contained the metric.</summary>
        public double? Known(NodeMetric metric) => _sums.TryGetValue(metric, out var sum) ? sum : null;

        /// <summary>The metrics that have no dedicated field in the summary, or null if there are none.</summary>
        public IReadOnlyDictionary<string, double>? More
        {
            get
            {
                var more = _sums.Where(sum => NodeTotals.IsMore(sum.Key))
                    .ToDictionary(sum => sum.Key.SummaryName, sum => sum.Value);
                return more.Count > 0 ? more : null;
            }
        }

        /// <summary>Adds a sample. A sample of a node that is down does not change the totals.</summary>
        public void Add(NodeRow row, bool measuring)
        {
            foreach (var metric in NodeMetric.All)
            {
                if (metric.Of(row) is { } now)
                {
                    if (measuring)
                    {
                        _sums[metric] = metric.IsCounter
                            ? this[metric] + Grown(metric, now) : Math.Max(this[metric], now);
                    }

                    _before[metric] = now;
                }
            }

            if (row.IsDown)
            {
                // The next sample comes from a new process, whose counters start at zero.
                _before.Clear();
            }
        }

        private double Grown(NodeMetric metric, double now)
        {
            var before = _before.GetValueOrDefault(metric);
            return now >= before ? now - before : now;
        }
    }
}
