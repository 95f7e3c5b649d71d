using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Charts how many more nodes could fail before an outage, and before data loss, over time.</summary>
internal static class BudgetPanel
{
    private const string Outage = "without an outage";
    private const string Loss = "without data loss";

    /// <summary>Builds the panel. Returns null if the run recorded no fault budget.</summary>
    public static Panel? Of(RunAnalysis analysis, TimeFrame frame)
    {
        (double Seconds, BudgetRow Row)[] rows =
        [
            .. analysis.Run.Budget.Select(r => (analysis.Clock.Seconds(r.TNs), r))
                .Where(r => r.Item1 >= frame.X.Min && r.Item1 <= frame.X.Max),
        ];
        if (rows.Length == 0)
        {
            return null;
        }

        double[] outage = [.. rows.Select(r => (double)r.Row.NodesUntilOutage)];
        double[] loss = [.. rows.Select(r => (double)r.Row.NodesUntilLoss)];
        double min = Math.Min(outage.Min(), loss.Min());
        double max = Math.Max(1, Math.Max(outage.Max(), loss.Max()));
        Axis y = AxisScales.Linear("nodes", Math.Min(0, min) - 0.2, max + 0.3, minStep: 1);
        return new Panel
        {
            Title = "Nodes that may still fail",
            X = frame.X,
            Y = y with { Ticks = [.. y.Ticks.Select(AsExcess)] },
            Height = 70,
            Marks =
            [
                .. frame.Background(),

                // The lines usually coincide, so the one behind is wider to keep both visible.
                Steps(loss, Tone.Purple) with { Width = 5, Opacity = 0.5, Name = Loss },
                Steps(outage, Tone.Blue) with { Width = 1.6, Name = Outage },
            ],
            Legend =
            [
                new LegendEntry(Outage, Tone.Blue), new LegendEntry(Loss, Tone.Purple, LegendShape.Pale),
            ],
        };

        // Draw steps instead of slopes, because node counts are integers.
        LineMark Steps(double[] nodes, Tone tone) => new(
            [.. rows.SelectMany((row, i) => i == 0 ? [row.Seconds] : new[] { row.Seconds, row.Seconds })],
            [.. nodes.SelectMany((now, i) => i == 0 ? [now] : new[] { nodes[i - 1], now })], tone);
    }

    /// <summary>Labels a negative budget as the number of failed nodes over the limit.</summary>
    private static Tick AsExcess(Tick tick) =>
        tick.Position < 0 ? tick with { Label = $"{Units.Count((long)-tick.Position)} over" } : tick;
}
