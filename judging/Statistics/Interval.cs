namespace Testbed.Judging;

public readonly record struct Interval(double Low, double High);
