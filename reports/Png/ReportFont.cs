using ScottPlot;
using SkiaSharp;

namespace Testbed.Reports;

/// <summary>
/// Provides the embedded Inter font, so that charts look the same even on a machine with no fonts installed. The
/// licence is in Fonts/OFL.txt.
/// </summary>
internal sealed class ReportFont : IFontResolver
{
    public const string Family = "Inter";

    private static readonly Lazy<ReportFont> Shared = new(Register);

    private readonly SKTypeface regular = Open("Inter-Regular.ttf");
    private readonly SKTypeface semiBold = Open("Inter-SemiBold.ttf");

    private ReportFont()
    {
    }

    public SKTypeface? CreateTypeface(
        string fontName, FontWeight weight, FontSlant slant, FontSpacing spacing) =>
        fontName == Family ? Face(weight > FontWeight.Medium) : null;

    public SKTypeface? CreateTypeface(string fontName, bool bold, bool italic) =>
        fontName == Family ? Face(bold) : null;

    /// <summary>Creates a font with subpixel positioning for even spacing.</summary>
    public static SKFont Of(double size, bool bold) =>
        new(Shared.Value.Face(bold), (float)size) { Subpixel = true, Edging = SKFontEdging.Antialias };

    private SKTypeface Face(bool bold) => bold ? semiBold : regular;

    /// <summary>
    /// Registers the font with ScottPlot. Runs once per process, because the resolver list is global.
    /// </summary>
    private static ReportFont Register()
    {
        ReportFont font = new();
        ScottPlot.Fonts.FontResolvers.Add(font);
        ScottPlot.Fonts.Default = Family;
        return font;
    }

    private static SKTypeface Open(string file)
    {
        using Stream stream = typeof(ReportFont).Assembly.GetManifestResourceStream(
            "Testbed.Reports.Fonts." + file)
            ?? throw new InvalidOperationException($"embedded font '{file}' was not found");
        return SKTypeface.FromStream(stream);
    }
}
