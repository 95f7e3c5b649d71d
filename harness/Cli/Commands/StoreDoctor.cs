using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Doctor;

namespace Testbed.Harness.Cli.Commands;

/// <summary>
/// <c>doctor --system</c>: tests a store step by step, then lists the faults and workloads it supports.
/// </summary>
internal static class StoreDoctor
{
    private const int Indent = 23;

    public static async Task<int> TryAsync(RunSpec spec, RunContext where, CliContext context, CancellationToken cancel)
    {
        var run = RunResolver.ResolveCluster(spec, where);
        RunRules.CheckPlace(run);
        var trial = new StoreTrial(run, found => Show(found, context.Out), cancel);
        if (!await trial.RunAsync())
        {
            return ExitCodes.Missed;
        }

        var faults = Abilities.Faults(run)
            .Select(each => (each.Kind.Name, each.WhyNot ?? trial.Limits.Faults.GetValueOrDefault(each.Kind)));
        List("faults", faults, context.Out);
        if (trial.Run.Store is { Nodes: > 0, Tolerance: { } tolerance } store)
        {
            context.Out.WriteLine($"  {store.Name} tolerates {tolerance} of its nodes being down at once; to take down more, add --allow-outage");
        }

        List("workloads", Abilities.Workloads(run, [.. trial.Limits.Operations.Keys]), context.Out);
        return ExitCodes.Ok;
    }

    private static void Show(Diagnosis found, TextWriter screen)
    {
        screen.WriteLine(
            $"{found.Severity.ToString().ToUpperInvariant(),-4}  {found.StepName}".PadRight(Indent) + TableLayout.Printable(found.Text));
        foreach (var (log, lines) in found.Logs)
        {
            screen.WriteLine($"\nlast lines of {log}:");
            foreach (var line in lines)
            {
                screen.WriteLine("  " + TableLayout.Printable(line));
            }
        }
    }

    /// <summary>Prints the supported items, then the unsupported ones grouped by reason.</summary>
    private static void List(string title, IEnumerable<(string Name, string? WhyNot)> all, TextWriter screen)
    {
        var groups = all.ToLookup(
            each => each.WhyNot is { } why ? Regex.Replace(why, $"^(?:workload)?{Regex.Escape(each.Name)} ", "it ") : null,
            each => each.Name);
        screen.WriteLine($"\n{title}: {string.Join(", ", groups[null].DefaultIfEmpty("none"))}");
        foreach (var refused in groups.Where(group => group.Key is not null))
        {
            screen.WriteLine($"  not {string.Join(", ", refused)}: {TableLayout.Printable(refused.Key!)}");
        }
    }
}
