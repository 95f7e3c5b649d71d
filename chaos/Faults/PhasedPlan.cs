namespace Testbed.Faults;

/// <summary>
/// Builds a multi-phase plan from one plan per phase. Active faults are healed between phases, so faults from different
/// phases never overlap. The exception is a fault that outlasts the warm-up, which makes one plan of two phases.
/// </summary>
internal static class PhasedPlan
{
    /// <summary>Splits a request into one request per phase, in chronological order.</summary>
    public static IReadOnlyList<FaultRequest> Split(FaultRequest request, FaultLimits limits)
    {
        // All options other than --fault apply to the measurement phase.
        var others = request with { Faults = FaultRequest.None.Faults };
        var written = request.Faults
            .Select(text => (Text: text, Fault: FaultText.Parse(text, limits.Described, limits.Sites))).ToList();
        var isJoined = written.Exists(each => each.Fault.Series(limits).First().OutlastsWarmUp);
        var texts = written.ToLookup(each => PlannedWith(each.Fault.First.Phase), each => each.Text);
        var phases = texts.Select(phase => phase.Key)
            .Concat(others == FaultRequest.None ? [] : [FaultPhase.Measured]).Distinct().Order().ToList();
        return phases.Count < 2 ? [request] :
        [
            .. phases.Select(phase => (phase == FaultPhase.Measured ? others : FaultRequest.None) with
            {
                Faults = [.. texts[phase]],
            }),
        ];

        FaultPhase PlannedWith(FaultPhase phase) =>
            isJoined && phase == FaultPhase.WarmUp ? FaultPhase.Measured : phase;
    }

    public static FaultPlan Join(ulong seed, IEnumerable<FaultPlan> phases) => new()
    {
        Seed = seed,
        Faults = [.. phases.SelectMany(plan => plan.Faults).Select((fault, i) => fault with { Id = i + 1 })],
    };
}
