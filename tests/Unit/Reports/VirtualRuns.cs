using Testbed.Evaluation;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Whole runs in virtual time, for reports that need stages or failovers.</summary>
internal static class VirtualRuns
{
    public const string Spike = "--rate=50 for 4s then 300 for 1s then 50 for 12s";

    /// <summary>Runs against a server that handles one request at a time.</summary>
    public static RunData OfQueue(int serviceMillis, ulong seed, params string[] options)
    {
        using MemoryRun run = new();
        double busyUntil = 0;
        run.Store.Millis = _ =>
        {
            busyUntil = Math.Max(busyUntil, run.Millis) + serviceMillis;
            return (int)Math.Ceiling(busyUntil - run.Millis);
        };
        return RunData.Load(run.Make(seed, ["--timeout=20s", "--arrival=constant", .. options]).DirectoryPath);
    }

    /// <summary>Runs two failovers. Each takes a second, and loses the values of all keys.</summary>
    public static RunData OfFailovers()
    {
        using MemoryRun run = new();
        int leader = 0;
        double? lostAt = null;
        run.Store.HasLeader = true;
        run.Store.IsLinearizable = false;
        run.Store.Serves = () => Leader() is not null;
        run.Host.Says = node => new() { ["role"] = node == Leader() ? "leader" : "follower" };
        return RunData.Load(run.Make(1, "--failovers=2", "--rate=50", "--workload=a").DirectoryPath);

        int? Leader()
        {
            lostAt ??= run.Millis > 2000 && !run.Host.IsServing(leader) ? run.Millis : null;
            if (run.Millis - lostAt >= 1000)
            {
                leader = (leader + 1) % 3;
                lostAt = null;
                run.Store.Data.Records.Clear();
            }

            return lostAt is null ? leader : null;
        }
    }
}
