using System.Globalization;
using Testbed.Evaluation;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Cli.Views;

/// <summary>A run's status in one line of plain text.</summary>
internal static class StatusLine
{
    /// <summary>
    /// Formats a status, for example <c>12 s of 35 s  steady  1,998 ok/s of 2,000  read p99 900 us  write p99 1.4 ms  0
    /// failed  3 in flight  nodes 5/5 up</c>.
    /// </summary>
    public static string Of(LiveStatus status)
    {
        List<string> parts = status.Seconds is null ? [status.Phase] : [Time(status), status.Phase];
        parts.AddRange(Records(status) is { } records ? [records + " records"] : []);
        parts.Add(Goodput(status));
        Add(parts, "read p99 ", status.ReadP99Micros);
        Add(parts, "write p99 ", status.WriteP99Micros);
        parts.Add(string.Create(CultureInfo.InvariantCulture, $"{status.Failures:N0} failed"));
        parts.Add(string.Create(CultureInfo.InvariantCulture, $"{status.InFlight:N0} in flight"));
        var up = status.NodeStates.Count(s => s == "up");
        parts.Add(string.Create(CultureInfo.InvariantCulture, $"nodes {up}/{status.NodeStates.Count} up"));
        parts.AddRange(status.Budget is { } budget ? [Budget(budget)] : []);
        return string.Join("  ", parts);
    }

    /// <summary>Formats the elapsed time and the total duration of the measurement phase.</summary>
    public static string Time(LiveStatus status)
    {
        if (status.Seconds is not { } seconds)
        {
            return "";
        }

        // The warm-up comes before time 0, and counts its own seconds.
        return seconds < 0
            ? Time(seconds + status.WarmupSeconds, status.WarmupSeconds) : Time(seconds, status.TotalSeconds);
    }

    /// <summary>Formats the progress of loading or reading back. Returns null in other phases.</summary>
    public static string? Records(LiveStatus status) => status.Records is var (done, total)
        ? string.Create(CultureInfo.InvariantCulture, $"{done:N0} of {total:N0}") : null;

    /// <summary>Formats the successful operations per second and the offered rate.</summary>
    public static string Goodput(LiveStatus status) =>
        string.Create(CultureInfo.InvariantCulture, $"{status.OkPerSecond:N0} ok/s")
        + (status.OfferedPerSecond is { } offered
            ? string.Create(CultureInfo.InvariantCulture, $" of {offered:N0}") : "");

    /// <summary>Formats how many more nodes can fail before an outage, and before data loss.</summary>
    public static string Budget(BudgetRow budget)
    {
        var service = budget.NodesUntilOutage < 0
            ? "too few nodes serving" : $"tolerates {Failures(budget.NodesUntilOutage)}";
        if (budget.NodesUntilLoss < 0)
        {
            return service + ", data lost";
        }

        return budget.NodesUntilLoss == budget.NodesUntilOutage
            ? service : $"{service}; the data survive {Failures(budget.NodesUntilLoss)}";

        static string Failures(int nodes) => nodes == 0 ? "no more failed nodes" : Units.Count(nodes, "more failed node");
    }

    /// <summary>Formats a duration in a suitable unit.</summary>
    public static string Micros(double micros) => micros switch
    {
        < 1_000 => string.Create(CultureInfo.InvariantCulture, $"{micros:F0} us"),
        < 100_000 => string.Create(CultureInfo.InvariantCulture, $"{micros / 1_000:F1} ms"),
        < 1_000_000 => string.Create(CultureInfo.InvariantCulture, $"{micros / 1_000:F0} ms"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{micros / 1_000_000:F1} s"),
    };

    private static string Time(double seconds, double total) =>
        string.Create(CultureInfo.InvariantCulture, $"{Math.Round(Math.Max(0, Math.Min(seconds, total))),3:F0} s")
        + (double.IsFinite(total) ? string.Create(CultureInfo.InvariantCulture, $" of {total:F0} s") : "");

    private static void Add(List<string> parts, string name, double? micros)
    {
        if (micros is { } value)
        {
            parts.Add(name + Micros(value));
        }
    }
}
