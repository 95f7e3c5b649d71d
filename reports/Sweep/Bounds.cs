namespace Testbed.Reports;

/// <summary>Between what a prediction lies; both ends the same where it is one number.</summary>
internal readonly record struct Bounds(double Min, double Max)
{
    public static Bounds Of(double value) => new(value, value);

    public static Bounds operator +(Bounds left, Bounds right) =>
        new(left.Min + right.Min, left.Max + right.Max);

    /// <summary>Both ends times a number that is not negative.</summary>
    public static Bounds operator *(Bounds bounds, double factor) =>
        new(bounds.Min * factor, bounds.Max * factor);

    /// <summary>
    /// The ratio of two predictions of one situation: least to least and most to most, in order.
    /// </summary>
    public static Bounds operator /(Bounds left, Bounds right)
    {
        double min = left.Min / right.Min;
        double max = left.Max / right.Max;
        return new Bounds(Math.Min(min, max), Math.Max(min, max));
    }

    /// <summary>How far a value lies outside, as a share of the nearer end; 0 inside.</summary>
    public double Deviation(double measured) =>
        measured < Min ? (measured / Min) - 1 : measured > Max ? (measured / Max) - 1 : 0;
}
