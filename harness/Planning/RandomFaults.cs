using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;

namespace Testbed.Harness.Planning;

/// <summary>
/// Generates the random fault schedule for <c>--chaos</c>. The faults become <c>--fault</c> values, so later stages
/// treat them like faults that the user specified.
/// </summary>
internal static class RandomFaults
{
    /// <summary>Throws <see cref="UsageException"/> if random faults are combined with other disturbances.</summary>
    public static void CheckAlone(FaultSettings faults, StoreSetup store, Placement place)
    {
        if (faults.Chaos is null)
        {
            return;
        }

        UsageException.ThrowIf(!faults.Request.IsEmpty,
            "--chaos cannot be combined with --kill, --pause or --fault", Flags.Schedule);
        UsageException.ThrowIf(faults.UpgradeTo is not null,
            "--upgrade-to already restarts every node; omit --chaos", Flags.UpgradeTo, Flags.Chaos);
        var reasons = FaultKinds.All.Concat(FaultSupport.DescribedOf(store, place))
            .Select(kind => FaultSupport.WhyNot(kind, store, place));
        UsageException.ThrowIf(reasons.All(why => why is not null),
            $"--chaos: no fault can be injected here; {reasons.First()}", Flags.Chaos);
    }

    /// <summary>Draws the faults of a run. Throws <see cref="UsageException"/> if that is not possible.</summary>
    public static Adjustment Of(ChaosLevel level, StoreSetup store, Placement place, FaultLimits limits, ulong seed)
    {
        var faults = Draw(level, store, place, limits, seed);
        return Adjustment.Of(Flags.Fault, faults, $"--chaos {level}: {faults.Count} random faults from seed {seed}");
    }

    /// <summary>
    /// Generates a random schedule in <c>--fault</c> syntax, using only the fault types that are valid for this run.
    /// </summary>
    public static IReadOnlyList<string> Draw(
        ChaosLevel level, StoreSetup store, Placement place, FaultLimits limits, ulong seed)
    {
        // Skip faults that may legitimately lose data at this durability level, and faults that wipe a node if the
        // store cannot re-add an empty node. After such a fault, no anomaly could be blamed on the store.
        var (kinds, why) = (new List<FaultKind>(), "");
        foreach (var kind in limits.Described.UnionBy(FaultKinds.All, kind => kind.Name).Where(kind =>
            !kind.IsAction && !(store.Level < kind.SurvivedAt)
                && (!kind.Empties || store.System.BuiltIn is not null)))
        {
            try
            {
                _ = FaultPlanCompiler.Compile(new FaultRequest { Faults = [$"{kind}:any@0s"] }, limits, 0);
                kinds.Add(kind);
            }
            catch (FaultPlanException e)
            {
                why = why.Length > 0 ? why : e.Message;
            }
        }

        // disk-full needs a volume, while some other faults need a bind mount. The seed decides which is used.
        if (kinds.Exists(kind => FaultSupport.MountsData(kind, store, place)))
        {
            kinds.RemoveAll(kind =>
                seed % 2 == 0 ? FaultSupport.MountsData(kind, store, place) : kind == FaultKinds.DiskFull);
        }

        var faults = RandomSchedule.Draw(level, kinds, limits, seed);
        UsageException.ThrowIf(faults.Count == 0,
            kinds.Count == 0 ? $"--chaos: no fault can be injected here; {why}" : "--chaos needs a longer --duration",
            Flags.Chaos, Flags.Duration);
        return [.. faults.Select(FaultText.Of)];
    }
}
