using SkiaSharp;
using Testbed.Reports.Charts;
using Testbed.Reports.Png;

namespace Testbed.Tests.Unit.Reports;

public sealed class ChartFontTests
{
    [Theory]
    [InlineData("title")]
    [InlineData("subtitle")]
    [InlineData("legend")]
    [InlineData("tick")]
    [InlineData("mark")]
    public void Two_Chinese_names_look_different_with_or_without_a_font_for_them(string place)
    {
        Assert.NotEqual(Render("订单"), Render("用户"));

        byte[] Render(string name)
        {
            Panel panel = new()
            {
                Title = "",
                X = new Axis("", 0, 2, [new Tick(1, At("tick"))]),
                Y = new Axis("", 0, 2, []),
                Legend = [new LegendEntry(At("legend"), Tone.Ink)],
                Marks = [new TextMark(1, 1, At("mark"), Tone.Ink, Anchor.Left)],
            };
            return PngRenderer.Render(new Chart("names", At("title"), At("subtitle"), [panel]));

            string At(string here) => here == place ? name : here;
        }
    }

    [Fact]
    public void Only_the_characters_that_a_font_lacks_become_their_codes() => Assert.Equal(
        "Größe · заказ [8BA2][20000]", ReportFont.Drawable("Größe · заказ 订𠀀", ReportFont.FaceFor("")));

    [Fact]
    public void A_text_gets_an_installed_font_that_has_its_script()
    {
        // Inter lacks Georgian, and the common DejaVu has it.
        const string text = "workload შეკვეთა";
        Assert.SkipUnless(SKFontManager.Default.FontFamilies.Any(HasScript), "no installed font has this script");

        Assert.Equal(text, ReportFont.Drawable(text, ReportFont.FaceFor(text)));

        bool HasScript(string family)
        {
            using SKFont font = new(SKFontManager.Default.MatchFamily(family));
            return font.ContainsGlyphs(text);
        }
    }
}
