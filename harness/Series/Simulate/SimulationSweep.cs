using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Stores;
using Testbed.Simulator;
using static System.FormattableString;

namespace Testbed.Harness.Series.Simulate;

/// <summary>
/// Runs the simulations of one strategy over a range of seeds in parallel, each on a single thread. Stops at the first
/// violation.
/// </summary>
internal sealed class SimulationSweep(
    SimulateOptions options, SystemDescription system, TextWriter output, TimeProvider time)
{
    private const int ShrinkRuns = 400;

    private readonly Lock _lock = new();
    private ulong? _next = options.Seeds.First;
    private long _seeds, _events, _micros, _operations, _faults;

    // The sum of the trace hashes, which does not depend on the order of the simulations.
    private ulong _traceHash;

    // The failing simulation with the lowest seed so far.
    private SimulationResult? _failing;

    /// <summary>Simulates each strategy. The exit code indicates whether a violation was found.</summary>
    public static async Task<int> RunAsync(
        SimulateOptions options, TextWriter output, TimeProvider time, CancellationToken cancel)
    {
        foreach (var sweep in options.Systems.Select(system => new SimulationSweep(options, system, output, time)))
        {
            await sweep.SweepAsync(cancel);
            if (sweep._failing is { } failing)
            {
                sweep.WriteViolation(failing);
                return ExitCodes.Invalid;
            }
        }

        return ExitCodes.Ok;
    }

    private async Task SweepAsync(CancellationToken cancel)
    {
        // Print the seeds first, so that they are visible even after a crash or hang.
        var (first, last) = options.Seeds;
        output.WriteLine(first == last ? $"{system.Name}: seed {first}"
            : $"{system.Name}: seeds {first} to {last}, {options.Jobs} at a time");
        var (started, used) = (time.GetTimestamp(), Environment.CpuUsage.TotalTime);
        await Task.WhenAll(Enumerable.Range(0, options.Jobs).Select(_ => Task.Factory.StartNew(
            () => Work(cancel), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        // Also report rates per CPU second, since wall-clock rates are misleading on a busy machine.
        var seconds = Math.Max(1e-6, time.GetElapsedTime(started).TotalSeconds);
        var cpu = Math.Max(1e-6, (Environment.CpuUsage.TotalTime - used).TotalSeconds);
        var simulated = _micros / 1e6;
        output.WriteLine(Invariant($"{_seeds:N0} seeds: {_events:N0} events, {simulated:N0} simulated s, ")
            + Invariant($"{_operations:N0} operations answered, {_faults:N0} faults, trace hash {_traceHash:x16}"));
        output.WriteLine(Invariant($"{seconds:F1} s: {Per(seconds)}, {_seeds / seconds * 3600:N0} seeds per hour; ")
            + Invariant($"{cpu:F1} s of CPU time: {Per(cpu)} per core"));

        string Per(double time) => Invariant($"{_events / time:N0} events/s, {simulated / time:N0} simulated s per s");
    }

    private void Work(CancellationToken cancel)
    {
        var memory = new SimulationMemory();
        while (Take() is { } seed)
        {
            cancel.ThrowIfCancellationRequested();
            var result = Simulation.Run(options.Of(system, seed, output), memory);
            lock (_lock)
            {
                _seeds++;
                _events += result.Events;
                _micros += result.SimulatedMicros;
                _operations += result.Operations.Ok;
                _faults += result.Faults.Count;
                _traceHash += result.TraceHash;
                _failing = result.Violation is null || _failing?.Options.Seed < seed ? _failing : result;
            }
        }
    }

    private ulong? Take()
    {
        lock (_lock)
        {
            var seed = _failing is null ? _next : null;
            _next = seed == options.Seeds.Last ? null : seed + 1;
            return seed;
        }
    }

    private void WriteViolation(SimulationResult failing)
    {
        output.WriteLine();
        output.WriteLine($"seed {failing.Options.Seed} violates: {failing.Violation}");
        output.WriteLine($"cluster: {failing.Description}");
        var smallest = options.Shrinks ? Simulation.Shrink(failing, ShrinkRuns) : failing;
        if (smallest != failing)
        {
            output.WriteLine(
                $"minimized to {smallest.Faults.Count} faults, {smallest.Clients} client processes: {smallest.Violation}");
        }

        foreach (var fault in smallest.Faults)
        {
            output.WriteLine("  fault " + fault.Text);
        }

        output.WriteLine("replay: " + options.Replay(system, smallest.Options));
        output.WriteLine("add --trace to print one line per event");
    }
}
