namespace Testbed.Reports.Charts;

/// <summary>Chart colours, from the colour-blind-safe palette of Okabe and Ito.</summary>
internal enum Tone
{
    Ink,

    /// <summary>Grey, used for secondary text and reference lines.</summary>
    Muted,

    Blue,

    Orange,

    Green,

    /// <summary>Okabe-Ito vermilion, used for failures and faults.</summary>
    Vermilion,

    Sky,

    Purple,

    /// <summary>Okabe-Ito yellow, intended for filled areas only.</summary>
    Yellow,
}

/// <summary>Maps tones to RGB values and assigns tones to data series.</summary>
internal static class Palette
{
    public static readonly IReadOnlyList<Tone> Series =
        [Tone.Blue, Tone.Orange, Tone.Green, Tone.Purple, Tone.Sky, Tone.Vermilion, Tone.Yellow, Tone.Ink];

    public static string Light(Tone tone) => tone switch
    {
        Tone.Ink => "#1f2933",
        Tone.Muted => "#66727f",
        Tone.Blue => "#0072b2",
        Tone.Orange => "#e69f00",
        Tone.Green => "#009e73",
        Tone.Vermilion => "#d55e00",
        Tone.Sky => "#56b4e9",
        Tone.Purple => "#cc79a7",
        _ => "#f0e442",
    };

    /// <summary>Returns the #rrggbb colour for a dark background, lightened where needed for contrast.</summary>
    public static string Dark(Tone tone) => tone switch
    {
        Tone.Ink => "#e6eaee",
        Tone.Muted => "#9aa5b1",
        Tone.Blue => "#3d9fdb",
        Tone.Green => "#1fbf92",
        Tone.Vermilion => "#f0803c",
        _ => Light(tone),
    };

    /// <summary>Returns the colour of the series at <paramref name="index"/>, cycling through the palette.</summary>
    public static Tone Of(int index) => Series[index % Series.Count];
}
