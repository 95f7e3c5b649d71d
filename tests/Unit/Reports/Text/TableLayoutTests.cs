using Testbed.Evaluation;

namespace Testbed.Tests.Unit.Reports;

public sealed class TableLayoutTests
{
    private static readonly string[][] Rows =
    [
        ["run", "verdict", "empty", "goodput/s", "p99 ms"],
        ["20260101T000000Z", "valid", "", "2000", "1.25"],
        ["20260102T000000Z", "void", "", "7", "110.00"],
    ];

    [Fact]
    public void A_table_that_fits_has_a_line_for_each_row() => Assert.Equal(
        [
            "run               verdict  goodput/s  p99 ms",
            "20260101T000000Z  valid         2000    1.25",
            "20260102T000000Z  void             7  110.00",
        ],
        TableLayout.Lines(Rows, column => column < 2));

    [Fact]
    public void Where_it_is_too_wide_rows_go_on_below_and_metrics_stay_below_their_names() => Assert.Equal(
        [
            "run               verdict",
            "    goodput/s  p99 ms",
            "20260101T000000Z  valid",
            "         2000    1.25",
            "20260102T000000Z  void",
            "            7  110.00",
        ],
        TableLayout.Lines(Rows, column => column < 2, width: 30));

    [Fact]
    public void Only_a_cell_that_is_wider_itself_makes_a_line_wider() =>
        Assert.Equal(16, TableLayout.Lines(Rows, _ => true, width: 5).Max(line => line.Length));
}
