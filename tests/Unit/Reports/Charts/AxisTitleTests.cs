using Testbed.Reports.Charts;
using Testbed.Reports.Png;

namespace Testbed.Tests.Unit.Reports;

public sealed class AxisTitleTests
{
    [Theory]
    [InlineData("100,000/s", true)]
    [InlineData("100,000/s", false)]
    [InlineData("10,000,000/s", true)]
    public void A_long_tick_label_begins_right_of_the_axis_title_and_the_panels_stay_aligned(string label, bool isPrint)
    {
        // A label ends 9 px before the axis, and the descenders of the title reach 3 px beyond its baseline.
        ChartLayout layout = Layout(label, isPrint);
        PlacedPanel placed = layout.Panels[1];
        double titleEnd = placed.Data.Left - placed.Panel.LeftPadding + ChartLayout.AxisTitleBaseline + 3;
        double labelStart = placed.Data.Left - 9 - ReportFont.Width(label, 11.5);

        Assert.InRange(labelStart - titleEnd, 3, 8);
        Assert.Equal(layout.Panels[0].Data.Left, placed.Data.Left);
        Assert.Equal(Layout("1/s", isPrint).Width, layout.Width);
    }

    [Fact]
    public void Short_tick_labels_keep_the_usual_margin() =>
        Assert.Equal(78, Layout("1/s", isPrint: true).Panels[1].Data.Left);

    private static ChartLayout Layout(string label, bool isPrint) =>
        ChartLayout.Of(new Chart("figure", "", "", [PanelWith("1 ms"), PanelWith(label)]) { IsForPrint = isPrint });

    private static Panel PanelWith(string label) =>
        new() { Title = "", X = new Axis("", 0, 2, []), Y = new Axis("goodput", 0, 2, [new Tick(1, label)]) };
}
