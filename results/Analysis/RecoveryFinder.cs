namespace Testbed.Results;

/// <summary>
/// Finds the time from which <see cref="ServiceRules.HasRecovered"/> holds after each spike and each fault, at a
/// resolution of one window.
/// </summary>
internal sealed class RecoveryFinder
{
    private const long Window = WindowRow.LengthNanos;
    private const int Needed = (int)(ServiceRules.RecoveryNanos / Window);

    /// <summary>The number of windows in a second, which is enough to detect a relapse.</summary>
    private const int Brief = 10;

    private readonly ServiceWindows _windows;
    private readonly List<FaultMetrics> _faults;
    private readonly List<LoadPeak> _peaks;
    private readonly List<Period> _disturbed;
    private readonly List<long> _undisturbed;
    private readonly Period _measured;

    // Each overload, and each fault until its node was back, in the order of their starts.
    private readonly List<Period> _incidents;

    // Whether the 5 s from a window were normal. Many faults may ask about the same windows.
    private readonly Dictionary<long, bool> _isNormalFrom = [];

    public RecoveryFinder(ServiceWindows windows, IEnumerable<FaultMetrics> faults, RunConditions conditions)
    {
        _windows = windows;
        _faults = [.. faults.Where(fault => fault.AppliedNs is not null)];
        _disturbed = conditions.Disturbed;
        _undisturbed = [.. ServiceWindows.Range(0, windows.End).Where(index => !IsDisturbed(index))];
        _measured = conditions.Measured ?? new Period(windows.Begin * Window, windows.End * Window);

        var peaks = LoadPeak.AllOf(conditions.Stages ?? [])
            .ConvertAll(peak => peak with { ProvenRate = Math.Max(peak.ProvenRate, RateAtStart(peak)) });
        peaks.RemoveAll(peak => peak is { Descent: [], Top.KeptUp: true });

        // A fault that was healed before the measurement began does not affect the baseline. A peak that the store kept
        // up with provides one, if nothing precedes it.
        var shortest = (windows.Begin + Brief) * Window;
        var calmUntil = _faults.Where(fault => !(fault.HealedNs / Window < windows.Begin))
            .Select(fault => fault.AppliedNs!.Value)
            .Concat(peaks.Select(peak => Math.Max(peak.StartNanos, peak.Top.KeptUp ? shortest : 0)))
            .Append(windows.End * Window).Min();
        Baseline = new Baseline(windows.Sample(windows.Begin, calmUntil / Window), conditions);
        _peaks = LoadPeak.Joined(peaks, EndsWell);

        var overloads = _peaks.Where(peak => !IsHarmless(peak)).Select(peak => new Period(
            peak.StartNanos, peak.Descent.Count == 0 ? _measured.Until : peak.Relief(EndsWell).StartNs));
        _incidents = [.. overloads.Concat(_faults.Select(TimeOf)).OrderBy(incident => incident.From)];
    }

    public Baseline Baseline { get; }

    /// <summary>The end of the load. A last stage at the rate 0 shows nothing about the store.</summary>
    private long EndNanos =>
        Baseline.HasStages && _windows.End + Brief < _measured.Until / Window ? _windows.End * Window : _measured.Until;

    public bool IsMeasured(RecoveryMetrics recovery) =>
        recovery.StartNs >= _measured.From && recovery.StartNs < _measured.Until;

    public IEnumerable<RecoveryMetrics> AfterSpikes() =>
        _peaks.Where(peak => peak.Descent.Count > 0).Select(AfterSpike);

    /// <param name="fault">A fault that was applied.</param>
    public RecoveryMetrics AfterFault(FaultMetrics fault)
    {
        var time = TimeOf(fault);
        var recovery = Unknown(fault.Id, time.From, time.From, time.Until);
        if (!Baseline.CanJudge)
        {
            return recovery with { State = RecoveryState.NoBaseline };
        }

        // Treat a node that never caught up as recovering until its next fault, or the next spike.
        var nextStarts = _faults.Where(next => next.Node == fault.Node).Select(next => next.AppliedNs)
            .Concat(_peaks.Select(peak => (long?)peak.StartNanos));
        var over = fault.CaughtUpNs ?? (nextStarts.Where(next => next > fault.HealedNs).Min() - (Brief * Window));
        var first = time.From / Window;
        var last = over / Window ?? _windows.End;
        if (fault.FirstSuccessNs is not null && IsUnnoticed(first, Math.Min(last + Brief, CalmEnd(time.Until))))
        {
            return recovery with { State = RecoveryState.Unnoticed, TookNs = 0 };
        }

        return Judge(recovery, time.Until, isLenient =>
        {
            var success = (time.From + fault.FirstSuccessNs) / Window ?? (isLenient ? first : _windows.End);
            return Math.Max(success, AfterLastRelapse(first, last, isLenient));
        });
    }

    private static Period TimeOf(FaultMetrics fault)
    {
        var applied = fault.AppliedNs!.Value;
        return new Period(applied, Math.Max(fault.CaughtUpNs ?? applied, fault.HealedNs ?? applied));
    }

    /// <summary>
    /// Returns the rate at which the store answered a peak's operations until the first one failed, or 0 if that was
    /// too brief to tell. Once requests time out, goodput no longer shows what the store can carry.
    /// </summary>
    private double RateAtStart(LoadPeak peak)
    {
        var first = (peak.StartNanos + Window - 1) / Window;
        var served = ServiceWindows.Range(first, peak.Top.EndNs / Window).Select(_windows.At)
            .TakeWhile(window => window is { Bad: 0 }).OfType<ServiceWindow>().ToList();
        var nanos = served.Max(window => (long?)window.EndedNanos) - (first * Window);
        return nanos >= Brief * Window / 2 ? served.Sum(window => window.Good) * 1e9 / nanos.Value : 0;
    }

    private RecoveryMetrics AfterSpike(LoadPeak peak)
    {
        if (IsHarmless(peak))
        {
            var end = peak.Top.EndNs;
            return Unknown(null, peak.StartNanos, end, end) with { State = RecoveryState.Unnoticed, TookNs = 0 };
        }

        var from = peak.Relief(EndsWell).StartNs;
        var recovery = Unknown(null, peak.StartNanos, from, from) with
        {
            MayBeLonger = peak.Descent.Exists(step => step.StartNs < from && !ServiceRules.IsServing(step)),
        };
        return Judge(recovery, from, _ => (from + Window - 1) / Window);
    }

    /// <summary>Returns a recovery that has not been judged yet.</summary>
    private RecoveryMetrics Unknown(int? faultId, long startNanos, long fromNanos, long backNanos)
    {
        // The store had its best chance either before the next incident, or after all of them.
        var untilNext = Math.Min(NextIncident(backNanos) ?? EndNanos, EndNanos) - backNanos;
        var afterAll = EndNanos - _incidents.Select(incident => incident.Until).Append(backNanos).Max();
        var observed = Math.Max(0, Math.Max(untilNext, afterAll));
        return new RecoveryMetrics(faultId, startNanos, fromNanos, observed, RecoveryState.TooShort, null);
    }

    /// <param name="backNanos">The time at which the overload had ended, or the node was back.</param>
    /// <param name="earliest">Returns the first window in which normal service may begin. Its argument says whether
    /// disturbed windows are ignored.</param>
    private RecoveryMetrics Judge(RecoveryMetrics recovery, long backNanos, Func<bool, long> earliest)
    {
        var took = Took(isLenient: false);
        var least = _disturbed.Count == 0 ? null : Took(isLenient: true);
        least -= new Period(recovery.FromNs, recovery.FromNs + least ?? 0).CoveredBy(_disturbed);
        var judged = recovery with { TookNs = took, UndisturbedNs = least >= took ? null : least };
        if (took is not null)
        {
            var atLeast = FailedUntilPause(recovery.FromNs + took.Value) - recovery.FromNs;
            return judged with
            {
                State = RecoveryState.Recovered,
                AtLeastNs = took > 0 && atLeast is { } nanos ? Math.Max(0, nanos) : null,
            };
        }

        if (recovery.ObservedNs < RecoveryMetrics.MinObservedNanos)
        {
            return recovery;
        }

        var hadTime = NextIncident(backNanos) - backNanos >= RecoveryMetrics.MinObservedNanos;
        var until = hadTime ? CalmEnd(backNanos) : _windows.End;
        if (!Baseline.HasGoodput(_windows.Sample(until - Needed, until), ServiceRules.NormalGoodput))
        {
            // A disturbance can explain a high latency, but not a store that has stopped answering.
            return recovery with { State = RecoveryState.GoodputDown };
        }

        if (least is not null)
        {
            return judged with { State = RecoveryState.Disturbed };
        }

        return judged with { State = Baseline.IsKnown ? RecoveryState.LatencyHigh : RecoveryState.NoBaseline };

        long? Took(bool isLenient) => FirstNormal(earliest(isLenient), CalmEnd(backNanos), isLenient) is { } index
            ? Math.Max(0, IdleSince(index, recovery.FromNs) - recovery.FromNs) : null;
    }

    /// <summary>Returns the first window from which service was normal, or null if there is none.</summary>
    /// <param name="calmEnd">The window in which the next incident may show. A second before it is enough.</param>
    private long? FirstNormal(long first, long calmEnd, bool isLenient)
    {
        for (var from = first; from < _windows.End; from++)
        {
            var isCutShort = calmEnd < _windows.End && from + Brief <= calmEnd;
            if (!isCutShort && from + Needed > _windows.End)
            {
                return null;
            }

            var beginsWell = Baseline.CanBegin(_windows.At(from)) || (isLenient && IsDisturbed(from));
            if (beginsWell && IsNormalFrom(from, isCutShort ? calmEnd : _windows.End, isLenient))
            {
                return from;
            }
        }

        return null;
    }

    private bool IsNormalFrom(long from, long limit, bool isLenient)
    {
        if (isLenient)
        {
            // The undisturbed windows that follow are evidence, however far they are.
            var found = _undisturbed.BinarySearch(from);
            var indices = _undisturbed.Skip(found < 0 ? ~found : found).Take(Needed).Where(index => index < limit);
            return ServiceRules.HasRecovered(_windows.Sample([.. indices]), Baseline, ServiceRules.NormalGoodput);
        }

        var until = Math.Min(from + Needed, limit);
        var isWhole = until == from + Needed;
        if (isWhole && _isNormalFrom.TryGetValue(from, out var known))
        {
            return known;
        }

        var isNormal = ServiceRules.HasRecovered(_windows.Sample(from, until), Baseline, ServiceRules.NormalGoodput);
        if (isWhole)
        {
            _isNormalFrom[from] = isNormal;
        }

        return isNormal;
    }

    /// <summary>
    /// Returns the start of a window. If the load paused before it, returns the time at which the earlier operations
    /// had all been answered instead. After a timeout, it is unknown when the store finished.
    /// </summary>
    private long IdleSince(long index, long fromNanos)
    {
        var before = LastLoadedBefore(index);
        var hasPaused = Baseline.HasStages && before < index - 1 && index * Window > fromNanos;
        return hasPaused && _windows.At(before) is { Bad: 0 } last
            ? Math.Min(last.EndedNanos, index * Window) : index * Window;
    }

    /// <summary>
    /// Returns the start of a pause of the load that lasted until the given time, if requests failed just before it.
    /// </summary>
    private long? FailedUntilPause(long nanos)
    {
        var index = nanos / Window;
        var before = LastLoadedBefore(index);
        var hasPaused = Baseline.HasStages && index - before > Brief;
        return hasPaused && _windows.At(before) is { Bad: > 0 } ? (before + 1) * Window : null;
    }

    private long LastLoadedBefore(long index)
    {
        var before = index - 1;
        while (before >= _windows.Begin && _windows.At(before) is null)
        {
            before--;
        }

        return before;
    }

    /// <summary>
    /// Returns the first window from which service stayed normal until the window <paramref name="last"/>. Clients may
    /// be unaffected while a node is down, and slow down only when it rejoins and rebuilds.
    /// </summary>
    private long AfterLastRelapse(long first, long last, bool isLenient)
    {
        var after = first;
        for (var from = first; from + Brief <= _windows.End && (from <= last || from == after); from++)
        {
            // A second counts as normal if most of its windows are, which would hide the end of a relapse. Check those
            // last windows individually.
            var goesOn = from > first && from == after && Counts(from) && _windows.At(from)?.P99Us > Baseline.NormalUs;
            var second = _windows.Sample([.. ServiceWindows.Range(from, from + Brief).Where(Counts)]);
            if (goesOn || !ServiceRules.HasRecovered(second, Baseline, ServiceRules.BriefGoodput))
            {
                after = from + 1;
            }
        }

        return after;

        bool Counts(long index) => !isLenient || !IsDisturbed(index);
    }

    /// <summary>Returns true if, for a second or more, no operation failed or was slow, and goodput held.</summary>
    private bool IsUnnoticed(long first, long until)
    {
        var seconds = ServiceWindows.Range(first, until - Brief + 1)
            .Select(from => _windows.Sample(from, from + Brief));
        return until - first >= Brief
            && !_windows.Sample(first, until).Windows.Exists(window => window.Bad > 0 || Baseline.IsSlow(window))
            && seconds.All(each => !Baseline.IsRaised(each) && Baseline.HasGoodput(each, ServiceRules.BriefGoodput));
    }

    private bool IsHarmless(LoadPeak peak) => peak.Top.KeptUp && EndsWell(peak.Top);

    private bool EndsWell(StageRow step)
    {
        var until = step.EndNs / Window;
        var second = _windows.Sample(Math.Max(step.StartNs / Window, until - Brief), until);
        return second.Length > 0 && ServiceRules.HasRecovered(second, Baseline, ServiceRules.NormalGoodput);
    }

    private long? NextIncident(long nanos) =>
        _incidents.Where(incident => incident.From > nanos).Min(incident => (long?)incident.From);

    /// <summary>Returns the first window whose operations may meet the next incident, or the end.</summary>
    private long CalmEnd(long nanos) => Math.Min((NextIncident(nanos) / Window) - 1 ?? _windows.End, _windows.End);

    private bool IsDisturbed(long index) => new Period(index * Window, (index + 1) * Window).Among(_disturbed).Any();
}
