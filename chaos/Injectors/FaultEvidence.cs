namespace Testbed.Injectors;

/// <summary>
/// What was seen of a fault or of its healing. Decisions read its values; <see cref="ToString"/> words it
/// when it is recorded.
/// </summary>
public abstract record FaultEvidence
{
    /// <summary>An observation on which nothing is decided.</summary>
    public static implicit operator FaultEvidence(string text) => new Remark(text);

    /// <summary>Of a healing: why the fault, seen over its whole time, was not the one asked for; else null.</summary>
    public virtual string? Refutation => null;

    /// <summary>The time spent collecting this evidence after the fault had already been healed.</summary>
    public virtual TimeSpan Lag => TimeSpan.Zero;

    public FaultEvidence Then(FaultEvidence next) => new Sequence(this, next);

    public sealed override string ToString() => FormattableString.Invariant(Words);

    protected abstract FormattableString Words { get; }

    /// <summary>For a clause that may be empty.</summary>
    protected static string AfterComma(string clause) => clause.Length == 0 ? "" : ", " + clause;

    private sealed record Remark(string Text) : FaultEvidence
    {
        protected override FormattableString Words => $"{Text}";
    }

    private sealed record Sequence(FaultEvidence First, FaultEvidence Next) : FaultEvidence
    {
        protected override FormattableString Words => $"{First}, {Next}";
    }
}
