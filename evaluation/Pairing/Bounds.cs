namespace Testbed.Evaluation;

/// <summary>The lower and upper bounds of a prediction. They are equal for an exact prediction.</summary>
internal readonly record struct Bounds(double Min, double Max)
{
    public static Bounds Of(double value) => new(value, value);

    public static Bounds operator +(Bounds left, Bounds right) =>
        new(left.Min + right.Min, left.Max + right.Max);

    /// <summary>Scales both bounds by a non-negative factor.</summary>
    public static Bounds operator *(Bounds bounds, double factor) =>
        new(bounds.Min * factor, bounds.Max * factor);

    /// <summary>
    /// Divides minimum by minimum and maximum by maximum, because both predictions assume the same conditions, and
    /// sorts the results.
    /// </summary>
    public static Bounds operator /(Bounds left, Bounds right)
    {
        double min = left.Min / right.Min;
        double max = left.Max / right.Max;
        return new Bounds(Math.Min(min, max), Math.Max(min, max));
    }

    /// <summary>Returns a value's relative deviation from the nearer bound, or 0 if it is within the bounds.</summary>
    public double Deviation(double measured) =>
        measured < Min ? (measured / Min) - 1 : measured > Max ? (measured / Max) - 1 : 0;
}
