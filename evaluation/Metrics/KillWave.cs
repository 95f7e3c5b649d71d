using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>A group of kills with no restart between them.</summary>
/// <param name="UntilNs">The start of the next wave, or null for the last one.</param>
internal sealed record KillWave(IReadOnlyList<FaultMetrics> Kills, long? UntilNs)
{
    /// <summary>
    /// Returns the waves of a run. A wave that overlaps a rebuild is excluded, because it measures something else.
    /// </summary>
    public static IEnumerable<KillWave> Of(RunData run)
    {
        IReadOnlyList<PlannedFault> plan = run.PlannedFaults;
        FaultMetrics[][] waves =
        [
            .. from planned in plan
               join made in run.Summary.Faults on planned.Id equals made.Id
               group made by plan.Count(each => each.HealAtNanos <= planned.AtNanos) into wave
               select wave.ToArray(),
        ];
        for (int i = 0; i < waves.Length; i++)
        {
            if (i == 0 || waves[i - 1].All(kill => kill.CaughtUpNs <= StartOf(i)))
            {
                yield return new KillWave(waves[i], StartOf(i + 1));
            }
        }

        long? StartOf(int wave) => waves.ElementAtOrDefault(wave)?.Min(kill => kill.AppliedNs);
    }
}
