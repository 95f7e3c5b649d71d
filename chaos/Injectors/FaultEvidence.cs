namespace Testbed.Injectors;

/// <summary>
/// The evidence that a fault took effect or was healed. Code should inspect its properties; <see cref="ToString"/>
/// produces the human-readable text for the fault record.
/// </summary>
public abstract record FaultEvidence
{
    /// <summary>Creates evidence from informational text that has no structured data.</summary>
    public static implicit operator FaultEvidence(string text) => new Remark(text);

    /// <summary>
    /// Explains why the fault did not have the requested effect over its whole duration, or null if it did. It is set
    /// only on the evidence returned when the fault is healed.
    /// </summary>
    public virtual string? Refutation => null;

    /// <summary>For a fault that takes a while to set up, the time since it took effect. Otherwise null.</summary>
    public virtual TimeSpan? Age => null;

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
