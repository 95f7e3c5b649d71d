namespace Testbed.Injectors;

/// <summary>
/// The evidence that a fault took effect or was healed. Decisions are based on its properties; <see cref="ToString"/>
/// formats it for the fault's record.
/// </summary>
public abstract record FaultEvidence
{
    /// <summary>Wraps a plain remark that no decision depends on.</summary>
    public static implicit operator FaultEvidence(string text) => new Remark(text);

    /// <summary>
    /// Explains why the fault, judged over its whole duration, did not have the requested effect. Null if it did. Only
    /// the evidence of a healing sets this.
    /// </summary>
    public virtual string? Refutation => null;

    /// <summary>The time spent collecting this evidence after the fault had already been healed.</summary>
    public virtual TimeSpan Lag => TimeSpan.Zero;

    public FaultEvidence Then(FaultEvidence next) => new Sequence(this, next);

    public sealed override string ToString() => FormattableString.Invariant(Words);

    protected abstract FormattableString Words { get; }

    /// <summary>Prefixes a clause with a comma, unless the clause is empty.</summary>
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
