using System.Globalization;
using System.Text;
using ScottPlot;
using SkiaSharp;

namespace Testbed.Reports.Png;

/// <summary>
/// Provides the embedded Inter font, so that charts look the same even on a machine with no fonts installed. The
/// licence is in Fonts/OFL.txt. A text in a script that Inter lacks, such as Chinese, gets an installed font.
/// </summary>
internal sealed class ReportFont : IFontResolver
{
    public const string Family = "Inter";

    private static readonly Lazy<ReportFont> Shared = new(Register);
    private static readonly Lazy<SKTypeface[]> Installed = new(ListInstalled);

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

    /// <summary>Makes Inter known to ScottPlot. Call it before creating a plot.</summary>
    public static void EnsureRegistered() => _ = Shared.Value;

    /// <summary>Creates a font with subpixel positioning for even spacing.</summary>
    public static SKFont Of(SKTypeface face, double size) =>
        new(face, (float)size) { Subpixel = true, Edging = SKFontEdging.Antialias };

    /// <summary>Returns the width of a text as it is drawn.</summary>
    public static float Width(string text, double size, bool bold = false)
    {
        SKTypeface face = FaceFor(text, bold);
        using SKFont font = Of(face, size);
        return font.MeasureText(Drawable(text, face));
    }

    /// <summary>Returns Inter, unless it lacks a character of the text and an installed font has them all.</summary>
    public static SKTypeface FaceFor(string text, bool bold = false)
    {
        SKTypeface inter = Shared.Value.Face(bold);
        return CanDraw(inter) ? inter : Array.Find(Installed.Value, CanDraw) ?? inter;

        bool CanDraw(SKTypeface face) => Drawable(text, face) == text;
    }

    /// <summary>
    /// Replaces each character that the typeface lacks with its code, such as [4E2D]. Empty boxes would make different
    /// names look alike.
    /// </summary>
    public static string Drawable(string text, SKTypeface face)
    {
        using SKFont font = new(face);
        return string.Concat(text.EnumerateRunes().Select(Drawn));

        string Drawn(Rune character) => Rune.IsControl(character) || font.ContainsGlyph(character.Value)
            ? character.ToString() : string.Create(CultureInfo.InvariantCulture, $"[{character.Value:X4}]");
    }

    private SKTypeface Face(bool bold) => bold ? semiBold : regular;

    /// <summary>Lists the installed fonts. Without fontconfig, Skia cannot search them for a character.</summary>
    private static SKTypeface[] ListInstalled() =>
    [
        .. SKFontManager.Default.FontFamilies.Order(StringComparer.Ordinal)
            .Select(family => SKFontManager.Default.MatchFamily(family)).OfType<SKTypeface>(),
    ];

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
