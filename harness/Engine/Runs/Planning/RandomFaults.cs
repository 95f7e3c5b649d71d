using Testbed.Faults;
using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness.Runs.Planning;

/// <summary>
/// <c>--chaos</c>: a random fault schedule. Its faults become those of <c>--fault</c>, so that whatever comes
/// after treats them as if somebody had written them.
/// </summary>
internal static class RandomFaults
{
    /// <summary>The level of a word of <c>--chaos</c>; null: none.</summary>
    public static ChaosLevel? LevelOf(string? word) =>
        ChaosLevel.All.FirstOrDefault(each => each.Name == word);

    /// <summary>The run with its faults; throws <see cref="UsageException"/> with one line.</summary>
    public static RunOptions Add(ChaosLevel level, RunOptions options)
    {
        UsageException.ThrowIf(!options.Faults.IsEmpty,
            "--chaos chooses all faults; leave out --kill, --pause and --fault", Flags.Schedule);
        UsageException.ThrowIf(options.UpgradeTo is not null,
            "--upgrade-to already restarts every node; leave --chaos out", Flags.UpgradeTo, Flags.Chaos);
        var faults = Draw(level, options, options.FaultLimits);
        var note = $"--chaos {level}: {faults.Count} random faults from seed {options.Seed}";
        return options.With(options.Spec.Derive(Flags.Fault, faults).WithNotes([.. options.Notes, note]));
    }

    /// <summary>As somebody would write them; what may come is what nobody would be refused.</summary>
    public static IReadOnlyList<string> Draw(ChaosLevel level, RunOptions options, FaultLimits limits)
    {
        // What a level does not promise to survive would excuse every other wrong answer, too.
        // So would a node that comes back empty to a store that does not expect it just then.
        var (kinds, why) = (new List<FaultKind>(), "");
        foreach (var kind in limits.Described.UnionBy(FaultKinds.All, kind => kind.Name).Where(kind =>
            !kind.IsAction && !(options.Level < kind.SurvivedAt) && (!kind.Empties || options.System.CanRejoin)))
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

        // A volume can be filled and a directory can be reached: the seed decides which of the two containers get.
        if (kinds.Exists(kind => FaultSupport.MountsData(kind, options)))
        {
            kinds.RemoveAll(kind =>
                options.Seed % 2 == 0 ? FaultSupport.MountsData(kind, options) : kind == FaultKinds.DiskFull);
        }

        var faults = RandomSchedule.Draw(level, kinds, limits, options.Seed);
        UsageException.ThrowIf(faults.Count == 0,
            kinds.Count == 0 ? $"--chaos: no fault can be injected here; {why}" : "--chaos needs a longer --duration",
            Flags.Chaos, Flags.Duration);
        return [.. faults.Select(FaultText.Of)];
    }
}
