using Testbed.Results;

namespace Testbed.Reports.Charts;

/// <summary>Charts the percentage of a sharded store's keys that were unavailable in each second.</summary>
internal static class KeySharePanel
{
    private const string Name = "share of keys requested each second";

    public static Panel Of(KeyAvailability keys, ReportClock clock, TimeFrame frame) => new()
    {
        Title = "Keys unavailable",
        X = frame.X,
        Y = AxisScales.FromZero("%", 100),
        Height = keys.Seconds.Count == 0 ? 60 : 100,
        Marks =
        [
            .. frame.Background(),
            .. from second in keys.Seconds
               let start = clock.Seconds(second.TNs)
               let percent = 100 * (1 - second.Share)
               select new BoxMark(start, start + 1, 0, percent, Tone.Vermilion) { Name = Name, Value = percent },
        ],
        Legend = keys.Seconds.Count == 0 ? [] : [new LegendEntry(Name, Tone.Vermilion, LegendShape.Box)],
        Empty = keys.Seconds.Count == 0 ? "all keys were available throughout the run" : null,
    };
}
