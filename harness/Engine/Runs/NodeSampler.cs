using Testbed.Harness.Clusters;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>
/// Samples every node into <c>nodes.csv</c> and sums what each used during the measured time. A
/// process's counters begin at zero, so a value below the one before belongs to a new process and counts
/// whole.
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

    /// <summary>When the first node was asked for the newest sample.</summary>
    public long LastBeganNanos { get; private set; }

    /// <summary>While true, what nodes use is summed up.</summary>
    public bool Measuring { get; set; }

    /// <summary>What a node used while <see cref="Measuring"/>.</summary>
    public Usage Of(int node) => _usage[node];

    public async Task SampleAsync(CancellationToken cancel)
    {
        await SampleAsync(TimeSpan.Zero, cancel).ConfigureAwait(false);
        Keep();
    }

    /// <summary>
    /// Samples until every node that lives has told what it stores: a busy one may miss a sample, and a
    /// metric that sums all nodes must not. Those of others never tell.
    /// </summary>
    public async Task<IReadOnlyList<NodeRow>> SampleAllAsync(CancellationToken cancel)
    {
        var maxSamples = cluster.TellsStored ? 5 : 1;
        for (var i = 0; i < maxSamples; i++)
        {
            await SampleAsync(cancel).ConfigureAwait(false);
            if (Last.All(r => r.StorePayloadBytes is not null || !r.MayServe))
            {
                break;
            }
        }

        return Last;
    }

    /// <summary>
    /// Samples until cancelled, one node after the other: asked all at once, they would take the CPUs
    /// from the operations of that moment, and that would show in the run's p99.
    /// </summary>
    /// <param name="interval">Tells the time that should lie between two samples now.</param>
    public Task RunAsync(Func<TimeSpan> interval, CancellationToken cancel) => clock.RepeatAsync(
        SamplePace.Frequent,
        async () =>
        {
            var wanted = interval();
            if (wanted <= SamplePace.Frequent || clock.NowNanos - LastBeganNanos >= wanted.TotalNanoseconds)
            {
                await SampleAsync(SamplePace.Frequent, cancel).ConfigureAwait(false);
                Keep();
            }
        },
        cancel);

    /// <summary>Samples every node, spread over some time; there may be none.</summary>
    private Task SampleAsync(TimeSpan over, CancellationToken cancel)
    {
        LastBeganNanos = clock.NowNanos;
        return Task.WhenAll(Enumerable.Range(0, cluster.Count).Select(async node =>
        {
            var laterNanos = (long)over.TotalNanoseconds * node / cluster.Count;
            await clock.DelayUntilAsync(clock.NowNanos + laterNanos, cancel).ConfigureAwait(false);
            await SampleNodeAsync(node, cancel).ConfigureAwait(false);
        }));
    }

    /// <summary>Samples of a node do not overtake each other, or its counters would seem to fall.</summary>
    private async Task SampleNodeAsync(int node, CancellationToken cancel)
    {
        await _one[node].WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            var row = await cluster.SampleAsync(node, cancel).ConfigureAwait(false);
            _usage[node].Add(row, Measuring);
            _rows[node] = row;
        }
        finally
        {
            _one[node].Release();
        }
    }

    /// <summary>Writes what was seen last of every node.</summary>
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

        /// <summary>Growth of a counter, highest value of another metric.</summary>
        public double this[NodeMetric metric] => _sums.GetValueOrDefault(metric);

        /// <summary>The same, and null where no sample had it: it is not known.</summary>
        public double? Known(NodeMetric metric) => _sums.TryGetValue(metric, out var sum) ? sum : null;

        /// <summary>What the summary has no field for; null for nothing.</summary>
        public IReadOnlyDictionary<string, double>? More
        {
            get
            {
                var more = _sums.Where(sum => NodeTotals.IsMore(sum.Key))
                    .ToDictionary(sum => sum.Key.SummaryName, sum => sum.Value);
                return more.Count > 0 ? more : null;
            }
        }

        /// <summary>Takes the next sample; one of a node that is down changes nothing.</summary>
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
                // The next one is a new process, whose counters begin at zero.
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
