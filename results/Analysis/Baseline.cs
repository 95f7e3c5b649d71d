namespace Testbed.Results;

/// <summary>
/// A run's normal goodput and latency, taken from the windows before the first fault or spike. Reads and writes each
/// have their own.
/// </summary>
internal sealed class Baseline
{
    /// <summary>A typical p99 of up to this multiple of the baseline's is always normal.</summary>
    private const double NormalFactor = 1.5;

    /// <summary>The latency of a fast store can drift by up to this factor without any fault.</summary>
    private const double DriftFactor = 3;

    /// <summary>The operating system's scheduler alone can raise a p99 by this much.</summary>
    private const double JitterUs = 1_000;

    /// <summary>A client notices a latency that exceeds both this and ten times the baseline's p99.</summary>
    public const double NoticeableUs = 50_000;

    private const double NoticeableFactor = 10;

    /// <summary>A client also notices if latency stays higher by this much.</summary>
    private const double NoticeableRiseUs = 10_000;

    /// <summary>Latencies are comparable if the baseline had at least this share of the sample's rate.</summary>
    private const double ComparableRate = 0.8;

    /// <summary>The fewest windows whose median is reliable, and the most failures that may be strays.</summary>
    private const int Few = 5;

    /// <summary>The number of slow windows that are tolerated, since the machine causes occasional stalls.</summary>
    private const int MaxSlowWindows = 2;

    /// <summary>The slow windows that are tolerated for each stall that the baseline leads one to expect.</summary>
    private const int WindowsPerStall = 3;

    private readonly ServiceSample _sample;
    private readonly bool _isDistant;
    private readonly double _goodPerWindow;
    private readonly double _goodShare;
    private readonly Dictionary<string, double> _goodShares;
    private readonly double _slowestUs;
    private readonly double _stallsPerWindow;

    // The typical latency of a kind in the windows with at least the given rate.
    private readonly Dictionary<(string Kind, double Rate), TypicalLatency?> _typical = [];

    public Baseline(ServiceSample sample, RunConditions conditions)
    {
        HasStages = conditions.Stages is not null;
        _isDistant = conditions.Waits is not null;

        // A first stage that already overloads the store is no baseline.
        var isServed = sample.Good >= ServiceRules.BriefGoodput * sample.All
            && !KindNames.Both.Any(kind => HasLost(sample, kind, ServiceRules.BriefGoodput));
        IsKnown = sample.Windows.Count * WindowRow.LengthNanos >= RecoveryMetrics.MinBaselineNanos && sample.Good > 0
            && (!HasStages || isServed);
        _sample = IsKnown ? sample : new ServiceSample([], 0);
        _goodPerWindow = _sample.Good / (double)Math.Max(1, _sample.Windows.Count);
        _goodShare = GoodShare(_sample.Good, _sample.All);
        _goodShares = KindNames.Both.ToDictionary(
            kind => kind, kind => GoodShare(_sample.GoodOf(kind), _sample.AllOf(kind)));
        _slowestUs = KindNames.Both.Select(kind => Typical(kind, 0))
            .Max(typical => typical?.Windows >= Few ? typical.JudgedUs : 0);

        // One stall may be an accident, but a store that stalls repeatedly without a fault will go on doing so.
        var windows = _sample.Windows;
        var stalls = windows.Where((window, i) => IsSlow(window) && (i == 0 || !IsSlow(windows[i - 1]))).Count();
        _stallsPerWindow = stalls > 1 ? (stalls - 1.0) / windows.Count : 0;
    }

    /// <summary>False if there was not enough normal service before the first fault or spike.</summary>
    public bool IsKnown { get; }

    public bool HasStages { get; }

    /// <summary>
    /// True if service can be recognized as normal. Stages need no baseline for that: it is enough that the offered
    /// operations succeed without a noticeable wait.
    /// </summary>
    public bool CanJudge => IsKnown || HasStages;

    /// <summary>Another rate has another latency, and waits beyond a distance are too small for a factor.</summary>
    private bool HasWideMargin => HasStages || _isDistant;

    /// <summary>Returns the goodput that fell short of a share of the normal one, or null if none did.</summary>
    public Shortfall? LostGoodput(ServiceSample sample, double share)
    {
        var lost = KindNames.Both.Where(kind => HasLost(sample, kind, share * _goodShares[kind])).ToList();
        if (lost is [var only] && sample.Good - sample.GoodOf(only) > 0 && sample.Bad == sample.BadOf(only))
        {
            return sample.Failures(only);
        }

        if (!HasTotalGoodput(sample, share))
        {
            return TotalGoodput(sample);
        }

        return lost is [var first, ..] ? sample.Failures(first) : null;
    }

    /// <summary>Compares the total goodput with the offered rate of a stage, or with the baseline's.</summary>
    public Shortfall TotalGoodput(ServiceSample sample) => new(Kind: null)
    {
        GoodputPerSecond = sample.PerSecond(sample.Good),
        ExpectedPerSecond = sample.PerSecond(HasStages ? sample.All : ExpectedIn(sample)),
    };

    /// <summary>Returns the kind whose typical p99 exceeded the normal one most, or null if neither did.</summary>
    public Shortfall? HighLatency(ServiceSample sample) => Exceeding(sample, riseUs: 0);

    /// <summary>Returns true if clients would notice that latency was higher throughout the sample.</summary>
    public bool IsRaised(ServiceSample sample) => Exceeding(sample, NoticeableRiseUs) is not null;

    /// <summary>Returns the longest stall if the sample has more slow windows than are normal, or else null.</summary>
    public Shortfall? Stalls(ServiceSample sample) =>
        sample.Windows.Count(IsSlow) > MaxSlowWindows + (WindowsPerStall * _stallsPerWindow * sample.Windows.Count)
            ? new Shortfall(Kind: null) { LongestStallUs = sample.Windows.Max(window => window.MaxUs) } : null;

    /// <summary>Returns true if an operation of the window took so long that its client would notice.</summary>
    public bool IsSlow(ServiceWindow window) => window.MaxUs > NoticeableFactor * _slowestUs
        && window.MaxUs > NoticeableUs + (HasWideMargin ? _slowestUs : 0);

    /// <summary>Returns true if the p99 of a single window is above normal.</summary>
    public bool IsHigh(ServiceWindow window) => KindNames.Both.Any(kind =>
    {
        var tailUs = TailUs(Typical(kind, 0)?.JudgedUs ?? 0);
        return window.Of(kind).JudgedUs > (HasWideMargin ? WideUs(kind) : Math.Max(NormalUs(kind, 0), tailUs));
    });

    /// <summary>Returns true if normal service can begin with this window.</summary>
    public bool CanBegin(ServiceWindow? window)
    {
        if (window is null)
        {
            return !HasStages;
        }

        // A single window is too noisy to hold it to the factor alone.
        return window.Bad == 0 && !IsSlow(window) && !(HasWideMargin && IsHigh(window));
    }

    private static bool HasLost(ServiceSample sample, string kind, double share) =>
        sample.BadOf(kind) > Few && sample.GoodOf(kind) < share * sample.AllOf(kind);

    private static double TailUs(double usualUs) => Math.Min(NoticeableFactor * usualUs, usualUs + NoticeableRiseUs);

    private static double GoodShare(long good, long all) => all == 0 ? 1 : good / (double)all;

    private double ExpectedIn(ServiceSample sample) => _goodPerWindow * sample.Length;

    /// <summary>Returns true if enough operations succeeded. With stages, their share is compared.</summary>
    private bool HasTotalGoodput(ServiceSample sample, double share)
    {
        if (HasStages)
        {
            return sample.Good >= share * _goodShare * sample.All;
        }

        var ofBaseline = (double)sample.Length / Math.Max(1, _sample.Windows.Count);
        return ServiceRules.HasGoodput(sample.Good, ExpectedIn(sample), ofBaseline, share);
    }

    /// <param name="riseUs">A rise over the baseline that must be exceeded too.</param>
    private Shortfall? Exceeding(ServiceSample sample, double riseUs)
    {
        var rate = sample.Windows.Max(window => (double?)window.PlannedPerSecond) ?? 0;
        (Shortfall? Shortfall, double Excess) worst = (null, 1);
        foreach (var kind in KindNames.Both)
        {
            if (TypicalLatency.Of(sample.Windows, kind) is not { } found)
            {
                continue;
            }

            var usual = Comparable(kind, rate) ?? Typical(kind, 0);
            var normal = found.Windows < Few ? WideUs(kind) : NormalUs(kind, rate);
            var usualUs = usual?.JudgedUs ?? 0;

            // The tail of a healthy store drifts further than its median, so a rise of the tail alone must be large.
            var isTailOnly = found.LatencyP50Us <= DriftFactor * usual?.LatencyP50Us;
            var tailUs = isTailOnly ? TailUs(usualUs) : 0;
            var excess = found.JudgedUs / Math.Max(Math.Max(normal, tailUs), usualUs + riseUs);
            if (excess > worst.Excess)
            {
                worst = (new(kind) { TypicalP99Us = found.LatencyP99Us, BaselineP99Us = usual?.LatencyP99Us }, excess);
            }
        }

        return worst.Shortfall;
    }

    /// <summary>Returns the highest typical p99 that is normal for a kind at a planned rate.</summary>
    private double NormalUs(string kind, double rate)
    {
        if (_isDistant || Comparable(kind, rate) is not { JudgedUs: var usual })
        {
            return WideUs(kind);
        }

        var drift = Math.Clamp((DriftFactor - 1) * usual, JitterUs, HasStages ? NoticeableUs : NoticeableRiseUs);
        return Math.Min(WideUs(kind), Math.Max(NormalFactor * usual, usual + drift));
    }

    /// <summary>Returns the highest p99 that is normal if the baseline has nothing to compare it with.</summary>
    private double WideUs(string kind)
    {
        var usual = Typical(kind, 0)?.JudgedUs ?? _slowestUs;
        return Math.Max(NormalFactor * usual, usual + NoticeableUs);
    }

    private TypicalLatency? Comparable(string kind, double rate) =>
        Typical(kind, ComparableRate * rate) is { Windows: >= Few } typical ? typical : null;

    private TypicalLatency? Typical(string kind, double leastRate)
    {
        if (!_typical.TryGetValue((kind, leastRate), out var typical))
        {
            typical = TypicalLatency.Of(_sample.Windows.Where(window => window.PlannedPerSecond >= leastRate), kind);
            _typical.Add((kind, leastRate), typical);
        }

        return typical;
    }
}
