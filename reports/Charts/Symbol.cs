namespace Testbed.Reports.Charts;

/// <summary>The shape of a dot, which distinguishes series without colour.</summary>
internal enum Symbol
{
    Circle,
    Square,
    Triangle,
    Diamond,
    Wedge,
}

internal static class Symbols
{
    /// <summary>Returns the symbol of the series at an index, cycling through the shapes.</summary>
    public static Symbol Of(int index) => (Symbol)(index % Enum.GetValues<Symbol>().Length);

    /// <summary>Returns the corners around the origin, with Y pointing down. A circle has none.</summary>
    public static IEnumerable<(double X, double Y)> Corners(Symbol symbol, double radius)
    {
        (double X, double Y)[] corners = symbol switch
        {
            Symbol.Square => [(-0.9, -0.9), (0.9, -0.9), (0.9, 0.9), (-0.9, 0.9)],
            Symbol.Triangle => [(0, -1.3), (1.2, 0.8), (-1.2, 0.8)],
            Symbol.Diamond => [(0, -1.3), (1.1, 0), (0, 1.3), (-1.1, 0)],
            Symbol.Wedge => [(0, 1.3), (1.2, -0.8), (-1.2, -0.8)],
            _ => [],
        };
        return corners.Select(corner => (corner.X * radius, corner.Y * radius));
    }
}
