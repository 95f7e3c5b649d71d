using Testbed.Checker;
using Testbed.Clients;
using Testbed.Evaluation;

namespace Testbed.Harness.Options.Parts;

/// <summary>Reduces a store's promises to those that its configuration supports.</summary>
internal static class ConfiguredPromises
{
    public static Promises Of(Promises promises, IEnumerable<Caveat> caveats) => caveats.Aggregate(promises, Weaken);

    /// <summary>Explains the reduction. Returns null if the caveats affect no promise.</summary>
    public static string? Note(Promises promises, IReadOnlyList<Caveat> caveats)
    {
        var reasons = caveats.Where(caveat => Weaken(promises, caveat) != promises).Select(caveat => caveat.Why);
        if (string.Join("; ", reasons) is not { Length: > 0 } why)
        {
            return null;
        }

        var dropped = promises.All.Except(Of(promises, caveats).All).Select(promise => $"'{PromiseText.Of(promise)}'");
        return $"this configuration does not promise {string.Join(" or ", dropped)}: {why}; "
            + "so a violation is reported, but makes the run INVALID only if you require the promise with --promises";
    }

    /// <summary>Names the settings that rule out linearizability. Returns null if there are none.</summary>
    public static string? WhyNotLinearizable(IEnumerable<Caveat> caveats)
    {
        var reasons = caveats.Where(caveat => Remainder(Promise.Linearizable, caveat.Weakness) != Promise.Linearizable);
        return string.Join("; ", reasons.Select(caveat => caveat.Why)) is { Length: > 0 } why ? why : null;
    }

    private static Promises Weaken(Promises promises, Caveat caveat) => promises.All
        .Select(promise => Remainder(promise, caveat.Weakness)).OfType<Promise>()
        .Aggregate(Promises.Nothing, (kept, promise) => kept.With(promise, promises.MaxStalenessNanos ?? 0));

    /// <summary>Returns the part of a promise that holds despite a weakness, or null if none does.</summary>
    private static Promise? Remainder(Promise promise, Weakness weakness) => (weakness, promise) switch
    {
        (Weakness.WeakIsolation, >= Promise.ReadCommitted) => Promise.ReadCommitted,
        (Weakness.WeakIsolation, _) => promise,
        (_, Promise.StrictSerializable) => Promise.Serializable,
        (_, Promise.Converges or Promise.Cache or >= Promise.ReadCommitted) => promise,
        (Weakness.UnsafeReads, Promise.Linearizable or Promise.NoLostWrites) => Promise.NoLostWrites,
        _ => null,
    };
}
