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

    /// <summary>With stages, a shorter lull before the next incident may be chance, and gives only a bound.</summary>
    private const int Lull = 15;

    private readonly ServiceWindows _windows;
    private readonly List<FaultMetrics> _faults;
    private readonly List<LoadPeak> _peaks;
    private readonly List<Period> _disturbed;
    private readonly List<long> _undisturbed;
    private readonly Period _measured;
    private readonly bool _isDistant;

    // Each overload, and each fault until its node was back, in the order of their starts.
    private readonly List<Period> _incidents;

    // Whether the 5 s from a window were normal. Many faults may ask about the same windows.
    private readonly Dictionary<long, bool> _isNormalFrom = [];

    public RecoveryFinder(ServiceWindows windows, IEnumerable<FaultMetrics> faults, RunConditions conditions)
    {
        _windows = windows;
        _faults = [.. faults.Where(fault => fault.AppliedNs is not null)];
        _disturbed = conditions.Disturbed;
        _isDistant = conditions.Waits is not null;
        _undisturbed = [.. ServiceWindows.Range(0, windows.End).Where(index => !IsDisturbed(index))];
        _measured = conditions.Measured ?? new Period(windows.Begin * Window, windows.End * Window);

        var limiting = LimitingKind.Of(conditions.Stages ?? []);
        var peaks = LoadPeak.AllOf(conditions.Stages ?? [])
            .ConvertAll(peak => peak with { ProvenRate = Math.Max(peak.ProvenRate, RateAtStart(peak, limiting)) });
        peaks.RemoveAll(peak => peak is { Descent: [], Top.KeptUp: true });

        Baseline = new Baseline(BaselineWindows.Of(windows, _faults, peaks, conditions), conditions);
        _peaks = LoadPeak.Joined(peaks, IsBearable);

        var overloads = _peaks.Where(peak => !IsHarmless(peak)).Select(peak => new Period(
            peak.StartNanos, peak.Descent.Count == 0 ? _measured.Until : peak.Relief(IsBearable).StartNs));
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
        var wasUnnoticed = IsUnnoticed(first, Math.Min(last + Brief, CalmEnd(time.Until)));
        if (fault.FirstSuccessNs is not null && wasUnnoticed && !StaysSlow(time.Until))
        {
            return recovery with { State = RecoveryState.Unnoticed, TookNs = 0 };
        }

        var firstSuccess = (time.From + fault.FirstSuccessNs) / Window;
        return Judge(recovery, time.Until, firstSuccess, isLenient => AfterLastRelapse(first, last, isLenient));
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
    private double RateAtStart(LoadPeak peak, LimitingKind limiting)
    {
        var first = (peak.StartNanos + Window - 1) / Window;
        var served = ServiceWindows.Range(first, peak.Top.EndNs / Window).Select(_windows.At)
            .TakeWhile(window => window is { Bad: 0 }).OfType<ServiceWindow>().ToList();
        var nanos = served.Max(window => (long?)window.EndedNanos) - (first * Window);
        var carried = served.Sum(window => limiting.PartOf(window.Good, window.Writes.Good)) / limiting.Share;
        return nanos >= Brief * Window / 2 ? carried * 1e9 / nanos.Value : 0;
    }

    private RecoveryMetrics AfterSpike(LoadPeak peak)
    {
        if (IsHarmless(peak) && !StaysSlow(peak.Top.EndNs))
        {
            var end = peak.Top.EndNs;
            return Unknown(null, peak.StartNanos, end, end) with { State = RecoveryState.Unnoticed, TookNs = 0 };
        }

        var from = peak.Relief(IsBearable).StartNs;
        var recovery = Unknown(null, peak.StartNanos, from, from) with
        {
            MayBeLonger = peak.Descent.Exists(step => step.StartNs < from && !ServiceRules.IsServing(step)),
        };
        return Judge(recovery, from, firstSuccess: 0, _ => (from + Window - 1) / Window);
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
    /// <param name="firstSuccess">The window by which both kinds had succeeded, or null if they never did.</param>
    /// <param name="earliest">Returns the first window in which normal service may begin. Its argument says whether
    /// disturbed windows are ignored.</param>
    private RecoveryMetrics Judge(
        RecoveryMetrics recovery, long backNanos, long? firstSuccess, Func<bool, long> earliest)
    {
        var calm = earliest(false);
        var proven = Math.Max(calm, firstSuccess ?? _windows.End);
        var took = (Baseline.HasStages ? Took(proven, Lull) : null) ?? Took(proven, Brief);
        var least = _disturbed.Count == 0 ? null
            : Took(Math.Max(earliest(true), firstSuccess ?? 0), Brief, isLenient: true);
        if (least < took && HadEnded(recovery.FromNs, recovery.FromNs + least.Value, recovery.FromNs + took.Value))
        {
            // Service had been normal for a second when the machine paused, so the pause does not lengthen this.
            took = least;
        }

        least -= new Period(recovery.FromNs, recovery.FromNs + least ?? 0).CoveredBy(_disturbed);
        var judged = recovery with { TookNs = took, UndisturbedNs = least >= took ? null : least };
        if (took is not null)
        {
            // Service may have been back earlier: in a brief lull, or long before the next rare write showed it.
            var atLeast = FailedUntilPause(recovery.FromNs + took.Value) - recovery.FromNs;
            if (Baseline.HasStages && Took(calm, enough: 1) is { } soonest && soonest < took - (Brief * Window))
            {
                atLeast = Math.Min(soonest, atLeast ?? soonest);
            }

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
        var last = _windows.Sample(until - Needed, until);
        if (Baseline.LostGoodput(last, ServiceRules.NormalGoodput) is { } lost)
        {
            // A disturbance can explain a high latency, but not a store that has stopped answering.
            return recovery with { State = RecoveryState.GoodputDown, Shortfall = lost };
        }

        if (least is not null)
        {
            return judged with { State = RecoveryState.Disturbed };
        }

        if (!Baseline.IsKnown)
        {
            return judged with { State = RecoveryState.NoBaseline };
        }

        // If the last seconds were normal as a whole, the load ended too soon after a brief relapse to tell.
        return ServiceRules.ShortfallOf(last, Baseline, ServiceRules.NormalGoodput) switch
        {
            null => judged,
            { IsOfGoodput: true } failures => judged with { State = RecoveryState.GoodputDown, Shortfall = failures },
            var slowness => judged with { State = RecoveryState.LatencyHigh, Shortfall = slowness },
        };

        long? Took(long first, int enough, bool isLenient = false) =>
            FirstNormal(first, CalmEnd(backNanos), enough, isLenient) is { } index
                ? Math.Max(0, IdleSince(index, recovery.FromNs) - recovery.FromNs) : null;
    }

    /// <summary>Returns true if no disturbance touched a recovery, and no operation failed in a later one.</summary>
    private bool HadEnded(long fromNanos, long endNanos, long calmNanos) =>
        !new Period(fromNanos, endNanos + (Brief * Window)).Among(_disturbed).Any()
        && _windows.Sample(endNanos / Window, calmNanos / Window).Windows.TrueForAll(window => window.Bad == 0);

    /// <summary>Returns the first window from which service was normal, or null if there is none.</summary>
    /// <param name="calmEnd">The window in which the next incident may show.</param>
    /// <param name="enough">The number of normal windows that suffices just before that incident.</param>
    private long? FirstNormal(long first, long calmEnd, int enough, bool isLenient)
    {
        for (var from = first; from < _windows.End; from++)
        {
            // A backlog may outlast the next stage, and end just before a later incident.
            calmEnd = Baseline.HasStages && from > calmEnd ? CalmEnd(from * Window) : calmEnd;
            var isCutShort = calmEnd < _windows.End && from + enough <= calmEnd;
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
            var goesOn = from > first && from == after && Counts(from)
                && _windows.At(from) is { } window && Baseline.IsHigh(window);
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
            && seconds.All(each =>
                !Baseline.IsRaised(each) && Baseline.LostGoodput(each, ServiceRules.BriefGoodput) is null);
    }

    /// <summary>Returns true if latency was high in the last seconds before the next incident or the end.</summary>
    private bool StaysSlow(long backNanos)
    {
        var until = CalmEnd(backNanos);
        var last = _windows.Sample(Math.Max(backNanos / Window, until - Needed), until);
        return last.Length >= Brief && Baseline.HighLatency(last) is not null;
    }

    private bool IsHarmless(LoadPeak peak) => peak.Top.KeptUp && EndsWell(peak.Top);

    /// <summary>Returns true if service was normal at the end of a step, or for two seconds before a mishap.</summary>
    private bool IsBearable(StageRow step)
    {
        var first = (step.StartNs + Window - 1) / Window;
        var seconds = ServiceWindows.Range(0, (((step.EndNs / Window) - first) / Brief) - 1)
            .Select(second => _windows.Sample(first + (second * Brief), first + ((second + 2) * Brief)));
        return EndsWell(step)
            || seconds.Any(each => ServiceRules.HasRecovered(each, Baseline, ServiceRules.NormalGoodput));
    }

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

    private bool IsDisturbed(long index)
    {
        // The requests to a distant node are still under way when a later disturbance begins.
        var end = (index + 1) * Window;
        var underWay = _isDistant ? Math.Clamp(_windows.At(index)?.EndedNanos - end ?? 0, 0, Brief * Window) : 0;
        return new Period(index * Window, end + underWay).Among(_disturbed).Any();
    }
}
