namespace Testbed.Results;

/// <summary>A run's normal goodput and latency, taken from the windows before the first fault or spike.</summary>
internal sealed class Baseline
{
    /// <summary>The highest p99 latency that is normal, as a multiple of the baseline's.</summary>
    private const double NormalFactor = 1.5;

    /// <summary>A client notices a latency that exceeds both this and ten times the baseline's p99.</summary>
    private const double NoticeableUs = 50_000;

    /// <summary>A client also notices if latency stays higher by this much.</summary>
    private const double NoticeableRiseUs = 10_000;

    private readonly double _p99Us;
    private readonly double _marginUs;
    private readonly double _goodPerWindow;
    private readonly double _goodShare = 1;
    private readonly int _length;

    public Baseline(ServiceSample sample, RunConditions conditions)
    {
        HasStages = conditions.Stages is not null;
        _length = sample.Windows.Count;

        // Another rate has another latency. And latencies without the distance are too small to compare by a factor.
        _marginUs = HasStages || conditions.WaitNanos is not null ? NoticeableUs : 0;

        // A first stage that already overloads the store is no baseline.
        IsKnown = _length * WindowRow.LengthNanos >= RecoveryMetrics.MinBaselineNanos && sample.Good > 0
            && (!HasStages || sample.Good >= ServiceRules.BriefGoodput * sample.All);
        if (IsKnown)
        {
            _p99Us = sample.P99Us;
            _goodPerWindow = sample.Good / (double)_length;
            _goodShare = sample.Good / (double)sample.All;
        }
    }

    /// <summary>False if there was not enough normal service before the first fault or spike.</summary>
    public bool IsKnown { get; }

    public bool HasStages { get; }

    /// <summary>
    /// True if service can be recognized as normal. Stages need no baseline for that: it is enough that the offered
    /// operations succeed without a noticeable wait.
    /// </summary>
    public bool CanJudge => IsKnown || HasStages;

    public double NormalUs => Math.Max(NormalFactor * _p99Us, _p99Us + _marginUs);

    /// <summary>Returns true if enough operations succeeded. With stages, their share is compared.</summary>
    public bool HasGoodput(ServiceSample sample, double share)
    {
        if (HasStages)
        {
            return sample.Good >= share * _goodShare * sample.All;
        }

        var ofBaseline = (double)sample.Length / Math.Max(1, _length);
        return ServiceRules.HasGoodput(sample.Good, _goodPerWindow * sample.Length, ofBaseline, share);
    }

    /// <summary>Returns true if an operation of the window took so long that its client would notice.</summary>
    public bool IsSlow(ServiceWindow window) => window.MaxUs > Math.Max(10 * _p99Us, _p99Us + _marginUs)
        && window.MaxUs > NoticeableUs;

    /// <summary>Returns true if clients would notice that latency was higher throughout the sample.</summary>
    public bool IsRaised(ServiceSample sample) =>
        sample.Good > 0 && sample.P99Us > Math.Max(NormalUs, _p99Us + NoticeableRiseUs);

    /// <summary>Returns true if normal service can begin with this window.</summary>
    public bool CanBegin(ServiceWindow? window)
    {
        if (window is null)
        {
            return !HasStages;
        }

        // A single window is too noisy to hold it to the factor alone.
        return window.Bad == 0 && !IsSlow(window) && (_marginUs == 0 || window.P99Us <= NormalUs);
    }
}
