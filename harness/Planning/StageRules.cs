using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Planning;

/// <summary>Checks a <c>--rate</c> with stages, and derives the duration from it.</summary>
internal static class StageRules
{
    /// <summary>Returns the duration that the stages imply, or null if the run keeps its own.</summary>
    public static long? DurationOf(LoadSettings load, DataSettings data, FaultSettings faults)
    {
        if (load.AskedShape is not { HasStages: true } staged)
        {
            return null;
        }

        var endsOtherwise = load.UntilInterrupted || faults.Failovers > 0
            || data.Properties.GetValueOrDefault("operationcount", "0") != "0";
        ThrowIf(endsOtherwise,
            "stages in --rate need a run of fixed length; omit --until-interrupted, --failovers and -p operationcount",
            Flags.Rate);
        var (stages, duration) = (staged.DurationNanos, load.DurationNanos);
        var lengths = $"the stages of --rate take {DurationText.Format(stages)}, but --duration is {DurationText.Format(duration)}";
        if (staged.IsOpenEnded)
        {
            ThrowIf(duration <= stages, $"{lengths}; give the last stage a length, or raise --duration", Flags.Rate, Flags.Duration);
        }
        else
        {
            ThrowIf(load.IsDurationChosen && duration != stages,
                $"{lengths}; omit --duration, or the length of the last stage", Flags.Rate, Flags.Duration);
            duration = stages;
        }

        // A duration that is only a default would let a comparison shorten its runs.
        return load.IsDurationChosen ? null : duration;
    }

    /// <summary>Throws <see cref="UsageException"/> if a command that chooses its own rates is given stages.</summary>
    public static void Refuse(RunSpec spec, string command) => ThrowIf(spec.Get(Flags.Rate).HasStages,
        $"{command} chooses its own rates and takes no stages; set --rate to a number, or use 'harness run'", Flags.Rate);
}
